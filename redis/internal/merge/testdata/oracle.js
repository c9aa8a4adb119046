// This program makes, changes and describes sessions in JSON as Node.js does. oracle_test.go has the protocol.
const readline = require('node:readline');

const names = ['a', 'b', 'user', 'é', '7', '', 'q"\\', '\ud800', '\ud801', '😀', 'sessnode2'];
const scalars = ['ann', '', 'Zoë', '"},{', '\\', '\u0000\u2028', '\udc00', 0, -1, 0.1, 1e21, 2 ** 53, null, true, new Date(0)];

let state;
function below(limit) {
  state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
  return (state >>> 8) % limit;
}
const pick = (list) => list[below(list.length)];
const several = (make) => Array.from({ length: below(6) }, make);
const object = (depth) => Object.fromEntries(several(() => [pick(names), value(depth + 1)]));

function value(depth) {
  const kind = below(depth < 3 ? 4 : 2);
  if (kind === 2) return several(() => value(depth + 1));
  return kind === 3 ? object(depth) : pick(scalars);
}

function edit(entries) {
  several(() => (below(3) === 0 ? delete entries[pick(names)] : (entries[pick(names)] = value(1))));
}

const describe = (prefix, entries) => Object.entries(entries).map(([name, v]) => [prefix + JSON.stringify(name), JSON.stringify(v)]);

function answer(command, format, text) {
  const hasHolder = format === 'hapi';
  const indent = format === 'indented' ? 1 : 0;
  if (command === 'new') {
    return JSON.stringify(hasHolder ? { ...object(0), item: object(0) } : object(0), null, indent);
  }
  const session = JSON.parse(text);
  if (command === 'show') {
    const { item, ...beside } = session;
    return JSON.stringify(Object.fromEntries([...describe('', beside), ...describe('item.', item ?? {})]));
  }
  edit(session);
  if (hasHolder) edit(session.item);
  return JSON.stringify(session, null, indent);
}

readline.createInterface({ input: process.stdin }).on('line', (line) => {
  const [command, format, seed, text] = line.split(' ');
  state = Number(seed);
  console.log(Buffer.from(answer(command, format, Buffer.from(text, 'base64').toString())).toString('base64'));
});
