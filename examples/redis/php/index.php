<?php
// PHP with its sessions in Redis, or in sessnode, as php.ini beside this file says. To run it:
//	REDIS=127.0.0.1:6379 PHP_CLI_SERVER_WORKERS=8 php -c . -S 127.0.0.1:8080 index.php
set_error_handler(function (int $level, string $message) {
    throw new ErrorException($message); // PHP only warns of a session that it could not read or save
});
try {
    session_start();
} catch (Throwable $e) {
    header_remove('Set-Cookie'); // In strict mode, PHP replaces an id that it could not check, which would log the visitor out.
    throw $e;
}
switch ($_SERVER['REQUEST_METHOD'] . ' ' . $_SERVER['REQUEST_URI']) {
case 'POST /login':
    session_regenerate_id(true);
    $_SESSION = ['user' => $_POST['user'], 'count' => 0];
    break;
case 'POST /count':
    usleep(50_000); // the page's own work
    if (isset($_SESSION['user'])) {
        $_SESSION['count']++;
    }
    break;
case 'POST /logout':
    session_destroy();
    $_SESSION = [];
}
session_write_close(); // before the response: by itself PHP saves after it
echo isset($_SESSION['user']) ? "$_SESSION[user] $_SESSION[count]" : 'nobody';
