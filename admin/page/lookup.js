// The lookup of a user's sessions. The name is sent in the body of a request, and never becomes part of a URL.
import { byId, count, duration, integer, nameSpan, parse, plain, rows, setText, shortened } from "./draw.js";

let latest = 0; // number of the last lookup, so that the answer to an earlier one is ignored

const sentence = (text) => `${text[0].toUpperCase()}${plain(text.slice(1))}.`;

export async function startLookup() {
  byId("lookup").addEventListener("submit", (event) => {
    event.preventDefault();
    lookUp(byId("user").value);
  });
  // If the question fails, the form is shown: a lookup then gets the refusal itself.
  const { refusal } = await ask().catch(() => ({}));
  byId("lookup").hidden = Boolean(refusal);
  setText("lookup-note", refusal ? sentence(refusal) : "Searches all applications. Shows neither contents nor full IDs.");
}

async function ask(options) {
  // fetch refuses a relative URL if the page's own has a password in it.
  const answer = await fetch(new URL("lookup", location.origin + location.pathname), options);
  if (!answer.ok) throw new Error((await answer.text()).trim() || `status ${answer.status}`);
  return parse(await answer.text());
}

async function lookUp(user) {
  const number = ++latest, name = `“${shortened(plain(user), 60)}”`;
  byId("found-region").hidden = true;
  setText("lookup-note", `Looking up ${name}…`);
  try {
    const found = await ask({ method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ user }) });
    if (number === latest) show(name, found);
  } catch (error) {
    if (number === latest) setText("lookup-note", `The lookup of ${name} failed: ${plain(error.message)}.`);
  }
}

function show(name, found) {
  rows("found", found.sessions.map((s) => [
    nameSpan(s.session, 32), nameSpan(s.app), duration(s.age_seconds), `${duration(s.unused_seconds)} ago`, duration(s.left_seconds),
  ]));
  byId("found-region").hidden = found.sessions.length === 0;
  const time = new Date().toLocaleTimeString("en-GB");
  const parts = [`At ${time}, ${name} had ${found.total ? count(found.total, "session") : "no sessions"}.`];
  if (found.total > found.sessions.length) parts.push(`The table has ${integer(found.sessions.length)}; 'sessnode sessions' lists all.`);
  if (found.total === 0) parts.push("Names must match exactly, and the application must record the user.");
  if (found.warning) parts.push(sentence(found.warning));
  setText("lookup-note", parts.join(" "));
}
