<?php
// This prints random sessions in which the same objects and variables stand in several places, each with what PHP finds at some paths.

class Account
{
    public $friend;
    public $role = Role::Member;

    public function __construct(private int $id) {}

    public function id(): string
    {
        return (string) $this->id;
    }
}

enum Role
{
    case Member;
}

ini_set('session.use_cookies', '0');
ini_set('session.save_path', $argv[1]);
session_start();
mt_srand(1);
$cases = [];
for ($round = 0; $round < 100; $round++) {
    $accounts = array_map(fn (int $id) => new Account($id), range(1, 4));
    $pick = fn () => $accounts[array_rand($accounts)];
    foreach ($accounts as $account) {
        $account->friend = $pick();
    }
    $name = "user$round";
    $entries = ['seen' => [$pick(), 1.5, &$name, $pick()], 'name' => &$name, 'user' => $pick(), 'login' => ['as' => $pick()]];
    uksort($entries, fn () => mt_rand(-1, 1));
    $want = [
        'name' => $name,
        'user.id' => $entries['user']->id(),
        'user.friend.friend.id' => $entries['user']->friend->friend->id(),
        'login.as.id' => $entries['login']['as']->id(),
        'user.nothing' => '',
    ];
    $_SESSION = $entries;
    foreach ([session_encode(), serialize($entries), serialize((object) $entries), serialize(serialize((object) $entries))] as $text) {
        $cases[] = ['Session' => base64_encode($text), 'Want' => $want];
    }
}
session_destroy();
echo json_encode($cases);
