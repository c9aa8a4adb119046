<?php
// This program makes, changes and describes sessions as PHP does. oracle_test.go has the protocol.
declare(strict_types=1);

const NAMES = ['a', 'b', 'user', 'é', 'x:1', 's:1:"', 'sessnode2'];
const HOLDER = '_sf2_attributes';

enum Role
{
    case Ops;
}

final class Cart
{
    public function __construct(private mixed $content)
    {
    }
}

// Its format is C:, which hides the numbers of its values.
final class Legacy implements Serializable
{
    private mixed $content = [1, 2];

    public function serialize(): string
    {
        return serialize($this->content);
    }

    public function unserialize(string $data): void
    {
        $this->content = unserialize($data);
    }
}

function pick(array $list): mixed
{
    return $list[mt_rand(0, count($list) - 1)];
}

function value(int $depth, bool $hasObjects): mixed
{
    $kind = mt_rand(0, $depth < 3 ? 99 : 59);
    return match (true) {
        $kind < 60 => pick(['ann', '', 'Zoë/', '";r:1;', "}a|\0", 0, -1, PHP_INT_MAX, 0.1, 1e100, null, true]),
        $kind < 85 || !$hasObjects => edit([], $depth + 1, [...NAMES, 0, 7], $hasObjects),
        $kind < 97 => new Cart(value($depth + 1, true)),
        $kind < 99 => Role::Ops,
        default => new Legacy(),
    };
}

function edit(array $entries, int $depth, array $names, bool $hasObjects): array
{
    for ($left = mt_rand(0, 4); $left > 0; $left--) {
        $name = pick($names);
        $kind = mt_rand(0, 39);
        if ($kind < 12) {
            unset($entries[$name]);
        } elseif ($kind === 12 && $hasObjects) {
            $entries[$name] = $entries[pick($names)] = new Cart(1);
        } else {
            $entries[$name] = value($depth, $hasObjects);
        }
    }
    return $entries;
}

function encode(string $format, array $session): string
{
    if ($format === 'variables' || $format === 'symfony') {
        $_SESSION = $session;
        return (string) session_encode();
    }
    return match ($format) {
        'array' => serialize($session),
        'laravel' => serialize(serialize($session)),
        'laravel-json' => serialize(json_encode($session)),
    };
}

function decode(string $format, string $text): array
{
    if ($format === 'variables' || $format === 'symfony') {
        $_SESSION = [];
        return session_decode($text) ? $_SESSION : throw new RuntimeException('PHP has discarded the session');
    }
    return match ($format) {
        'array' => unserialize($text),
        'laravel' => unserialize(unserialize($text)),
        'laravel-json' => json_decode(unserialize($text), true),
    };
}

// The description of an object names the entries that hold the same one.
function describe(string $prefix, array $entries): array
{
    $described = [];
    foreach ($entries as $name => $value) {
        $holders = $value instanceof Cart ? array_keys($entries, $value, true) : [];
        $described[$prefix . $name] = serialize($value) . implode(',', $holders);
    }
    return $described;
}

function answer(string $command, string $format, string $text): string
{
    $session = $command === 'new' ? [] : decode($format, $text);
    if ($command === 'show') {
        $inside = describe(HOLDER . '.', $session[HOLDER] ?? []);
        unset($session[HOLDER]);
        return json_encode((object) (describe('', $session) + $inside), JSON_THROW_ON_ERROR);
    }
    if ($format === 'symfony') {
        $session[HOLDER] = edit($session[HOLDER] ?? ['kept' => 1], 0, NAMES, true);
    }
    $names = $format === 'variables' || $format === 'symfony' ? NAMES : [...NAMES, 7];
    return encode($format, edit($session + ['_token' => 'x'], 0, $names, $format !== 'laravel-json'));
}

// No session is ever saved.
$ignore = fn (): bool => true;
session_set_save_handler($ignore, $ignore, fn (): string => '', $ignore, $ignore, fn (): int => 0);
session_start(['use_cookies' => 0, 'cache_limiter' => '', 'serialize_handler' => 'php']);
while ($line = fgets(STDIN)) {
    [$command, $format, $seed, $text] = explode(' ', $line);
    mt_srand((int) $seed);
    fwrite(STDOUT, base64_encode(answer($command, $format, base64_decode($text))) . "\n");
}
