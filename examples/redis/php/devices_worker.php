<?php // This worker prints the end of each session. To run it: REDIS=127.0.0.1:6379 php devices_worker.php
$redis = new Redis();
$redis->connect(...explode(':', getenv('REDIS')));
$isNew = $redis->xGroup('CREATE', 'sessnode:events', 'php', '$'); // It returns false if the group exists.
echo $isNew ? 'the group is new and has no earlier events; ' : '', "waiting for events\n";
while (($streams = $redis->xReadGroup('php', 'worker', ['sessnode:events' => '>'], 100, 2000)) !== false) {
    foreach ($streams['sessnode:events'] ?? [] as $id => $e) {
        if ($e['kind'] === 'dropped' || $e['user'] !== '' && $e['reason'] !== '') {
            echo json_encode([$e['kind'], $e['user'], $e['label'], $e['reason']], JSON_INVALID_UTF8_SUBSTITUTE), "\n";
        }
        $redis->xAck('sessnode:events', 'php', [$id]);
    }
}
throw new RedisException($redis->getLastError());
