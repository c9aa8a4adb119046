// The console: it receives the node's state as server-sent events and shows each part in its card.
import { bar, byId, bytes, colorClass, count, duration, make, mark, nameSpan, parse, rounded, rows, setText, swatch } from "./draw.js";
import { Charts } from "./charts.js";
import { showCluster, showOutdated } from "./cluster.js";
import { eventText } from "./events.js";
import { startLookup } from "./lookup.js";
import { drawRing } from "./ring.js";
import { showRules } from "./rules.js";

const charts = new Charts();
const eventsMax = 200;
let boot = "", layout = { names: [] }, receivedAt = 0, transfer = null, paused = false, problems = 0;
const skipped = new Map(); // newest message of each kind that arrived while the page was paused

function pill(id, className, text) {
  const p = byId(id);
  p.className = `pill ${className}`;
  const words = p.querySelector(".text");
  if (words.textContent !== text) words.textContent = text;
}

function showStatus(s) {
  showRules(s.redis_rules);
  if (boot && s.boot !== boot) reset();
  boot = s.boot;
  setText("node", s.node);
  showTitle();
  setText("cluster", s.cluster || "none yet");
  setText("about", `${s.address}, version ${s.version}, partition policy ${s.split}, ${count(s.backups, "backup")} per slot`);
  for (const e of document.querySelectorAll(".self")) e.textContent = s.node;
  pill("ready", s.ready ? "good" : "bad", s.ready ? "this node is ready" : `this node is not ready: ${s.reason}`);
  showNodes(s);
  showLinks(s);
  showMoves(s.progress, s.draining);
}

// reset removes the data of the node's previous run.
function reset() {
  transfer = null;
  byId("events").replaceChildren();
}

function showNodes(s) {
  const indexOf = (name) => layout.names.indexOf(name);
  const member = (name) => make("span", {}, swatch(indexOf(name)), nameSpan(name), name === s.node ? " (this)" : "");
  const alive = s.members.map((m) => [
    member(m.name), health(m), bar(m.primary / s.slots.total, colorClass(indexOf(m.name)), "of the slots"),
    m.primary, m.backup, m.zone ? nameSpan(m.zone, 16) : "–", nameSpan(m.address, 28),
  ]);
  const missing = s.missing.map((m) => [make("span", {}, swatch(-1), nameSpan(m.name)), mark("bad", "missing" + (m.since ? ` since ${clock(m.since)}` : "")), "–", "–", "–", "–", nameSpan(m.address, 28)]);
  rows("nodes", [...alive, ...missing]);
  setText("held", `${s.node} holds ${count(s.held.sessions, "session")} with backups, ${bytes(s.held.bytes)}. `
    + "Load is a node's share of the primary slots.");
}

const problemNames = {
  own_address: "cannot reach this node", peer_address: "address unreachable", one_way: "UDP blocked one way", no_connection: "only small packets pass",
  blocked: "UDP blocked", silent: "no answer", lease_too_short: "lease too short", loss: "heavy loss",
};

// showLinks lists the links to the other members, those with a problem first.
function showLinks(s) {
  const problem = (m) => s.network_problems.find((p) => p.peers.includes(m.name));
  const others = [...s.members, ...s.missing].filter((m) => m.name !== s.node).sort((a, b) => !problem(a) - !problem(b));
  rows("links", others.map((m) => {
    const p = problem(m), l = m.link;
    const state = p ? mark("bad", problemNames[p.kind]) : m.connected ? mark("good", "connected") : mark("bad", "not connected");
    return [nameSpan(m.name), state, ...(l ? [rounded(l.round_trip_ms), rounded(100 * l.loss), l.reconnects] : ["–", "–", "–"])];
  }));
}

function health(m) {
  if (m.set_aside) return mark("bad", "set aside");
  if (m.clock_off) return mark("bad", "clock off");
  if (!m.connected) return mark("bad", "not connected");
  if (m.draining) return mark("warn", "draining");
  return mark("good", "alive");
}

// showMoves shows the progress of transfers. The remaining time is extrapolated from the progress since the page first saw them.
function showMoves(p, draining) {
  const busy = p.left + p.restoring + p.moving > 0;
  if (!busy) transfer = null;
  else if (!transfer || p.left > transfer.total) transfer = { total: p.left, began: Date.now() };
  byId("moved").hidden = !busy;
  if (!busy) {
    setText("moves", p.waiting ? `No transfer is in progress; waiting: ${p.waiting}.` : draining ? "All slots have been handed over." : "Nothing to move: this node's slots are on their preferred replicas.");
    return;
  }
  const done = transfer.total - p.left;
  byId("moved").max = transfer.total || 1;
  byId("moved").value = done;
  const rest = done > 0 ? (((Date.now() - transfer.began) / 1000) * p.left) / done : 0;
  const estimate = rest > 0 ? `, about ${duration(rest)} to go` : p.least_seconds >= 1 ? `, at least ${duration(p.least_seconds)}` : "";
  setText("moves", `${count(p.restoring, "copy", "copies")} being re-replicated, ${count(p.moving, "slot")} moving; ${count(p.left, "slot")} left, ${bytes(p.left_bytes)} still to send${estimate}${p.waiting ? `; waiting: ${p.waiting}` : ""}.`);
}

function showTop(t) {
  byId("no-top").hidden = t.sessions.length > 0;
  byId("top").hidden = t.sessions.length === 0;
  rows("top", t.sessions.slice(0, 8).map((s) => [nameSpan(s.session), nameSpan(s.app, 40), String(s.slot), rounded(s.rate)]));
}

function showLayout(l) {
  layout = l;
  drawRing(l);
}

const clock = (text) => new Date(text).toLocaleTimeString("en-GB");

function showEvent(e) {
  byId("no-events").hidden = true;
  const list = byId("events");
  const item = make("li", { class: e.grave ? "bad" : "" }, make("time", { datetime: e.at }, clock(e.at)),
    make("span", { class: "mark", "aria-hidden": "true" }), make("span", {}, eventText(e)));
  item.dataset.id = e.id;
  const old = [...list.children].find((li) => li.dataset.id === String(e.id));
  if (old) old.remove();
  list.prepend(item);
  while (list.children.length > eventsMax) list.lastChild.remove();
}

function showOverview(c) {
  problems = c.problems.length + (c.more_problems ?? 0);
  showCluster(c);
  charts.add(c.members);
  showTitle();
}

function showTitle() {
  const badge = document.body.classList.contains("outdated") ? "no answer" : problems;
  document.title = `${badge ? `(${badge}) ` : ""}${byId("node").textContent} – sessnode`;
}

const handlers = {
  cluster: showOverview, status: showStatus, layout: showLayout, top: showTop, happened: showEvent,
};

function receive(kind, message) {
  receivedAt = Date.now();
  if (!paused) handlers[kind](message);
  else if (kind === "happened") skipped.set(`happened ${message.id}`, ["happened", message]);
  else skipped.set(kind, [kind, message]);
}

function connect() {
  const stream = new EventSource("events");
  for (const kind of Object.keys(handlers)) stream.addEventListener(kind, (e) => receive(kind, parse(e.data)));
  stream.onerror = () => {
    showConnection();
    if (stream.readyState !== EventSource.CLOSED) return; // the browser reconnects
    setTimeout(connect, 5000); // refused, perhaps because of too many streams
  };
}

// showConnection warns when updates stop, because an outdated page looks like a quiet cluster.
function showConnection() {
  const age = (Date.now() - receivedAt) / 1000;
  const isOutdated = !paused && receivedAt > 0 && age >= 4;
  showOutdated(isOutdated);
  byId("ready").hidden = isOutdated;
  if (isOutdated) charts.interrupt();
  showTitle();
  if (paused) pill("live", "warn", "paused");
  else if (receivedAt && age < 4) pill("live", "good", "live");
  else if (receivedAt) pill("live", "bad", "no answer: the data is out of date");
  else pill("live", "", "connecting");
}

byId("pause").addEventListener("click", () => {
  paused = !paused;
  byId("pause").setAttribute("aria-pressed", String(paused));
  if (!paused) {
    charts.interrupt();
    for (const [kind, message] of skipped.values()) handlers[kind](message);
    skipped.clear();
  }
  showConnection();
});

setInterval(showConnection, 1000);
connect();
startLookup();
