<?php
// This file adds a limit of two sessions and the page /devices to index.php. Run it in place of that file.
ob_start();
require 'index.php'; // It has saved the session when it returns.
$redis = new Redis();
$redis->connect(...explode(':', getenv('REDIS')));
$send = fn (...$words) => ($reply = $redis->rawCommand(...$words)) !== false ? $reply : throw new RedisException($redis->getLastError());
[$key, $user, $posted] = ['PHPREDIS_SESSION:' . session_id(), $_SESSION['user'] ?? '', $_SERVER['REQUEST_METHOD'] === 'POST'];
if ($posted && $_SERVER['REQUEST_URI'] === '/login') {
    $send('SESSION.LOGIN', $key, $user, 'LABEL', substr($_SERVER['HTTP_USER_AGENT'] ?? '', 0, 128), 'LIMIT', 2);
    header('Location: /devices', true, 303);
} elseif ($_SERVER['REQUEST_URI'] === '/devices') {
    ob_clean();
    if ($user === '') {
        exit('<form method="post" action="/login"><input name="user"><button>Log in</button></form>');
    } elseif ($posted) {
        isset($_POST['end']) ? $send('SESSION.END', $user, $_POST['end']) : $send('SESSION.LOGOUT', $user, 'KEEP', $key);
    }
    echo '<h1>Your devices</h1><form method="post"><ul>';
    foreach ($send('SESSION.DEVICES', $user, 'CURRENT', $key) as $fields) {
        $d = array_column(array_chunk($fields, 2), 1, 0);
        echo '<li>', htmlspecialchars($d['label']), ', last used ', date(DATE_RFC2822, intdiv($d['used'], 1000)),
            $d['current'] ? ' (this device)' : " <button name=\"end\" value=\"$d[handle]\">Log out</button>";
    }
    echo '</ul><button>Log out the others</button></form>';
}
