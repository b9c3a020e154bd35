// The first page of a Kubernetes cluster: its deletions and changes of specs, the newest first, each with its undo.
import { call } from "./api.js";
import { action, byId, element, linkTo, notify, timeText } from "./dom.js";
import { differenceOf } from "./events.js";
import { undoDeletion, undoObjectChange, undoNamespaceSince } from "./revert.js";
import { state } from "./state.js";

const ROWS_WANTED = 30, OUTSIDE_NAMESPACES = "Outside namespaces";
let scans = 0, changes = [], next = 0, covered = 0, gap = "";  // `changes` has all after `next`, up to `covered`
const rowElements = new Map();

function rowOf(change) {
  const { revision, time, isDeletion, kind, name, namespace, manager } = change, key = atob(change.key), title = `${kind} ${name}`;
  const links = isDeletion ? [linkTo("Restore", () => undoDeletion(key, title, revision))]
    : [linkTo("Undo", () => undoObjectChange(key, title, revision))];
  if (namespace && kind !== "Namespace") links.push(linkTo("Undo all since", () => undoNamespaceSince(namespace, revision)));
  for (const link of links) link.classList.add("writes");
  const what = isDeletion ? "deleted" : "changed";
  const summary = element("summary", {}, element("span", { className: `kind ${what}` }, what), element("span", { className: "quiet" }, `${kind} `), element("b", {}, name));
  return element("li", {}, differenceOf(key, summary, revision - 1, revision), element("span", { className: "quiet manager" }, manager),
    element("span", { className: "quiet", title: `Revision ${revision}` }, time ? timeText(time) : `revision ${revision}`), element("span", { className: "row" }, ...links));
}

function offerChoices(select, values) {
  const chosen = select.value, all = [...new Set([chosen, ...values])].filter(Boolean).sort();
  if (all.length !== select.length - 1) select.replaceChildren(select.firstChild, ...all.map(value => new Option(value, value, false, value === chosen)));
}

const listed = () => changes.filter(change => [change.kind, ""].includes(byId("changes-kind").value));

// Rows keep their elements, so that an open difference stays open.
function draw(isScanning) {
  offerChoices(byId("changes-namespace"), [...[...byId("changes-namespace").options].map(option => option.value), ...changes.map(change => change.namespace)]);
  offerChoices(byId("changes-kind"), changes.map(change => change.kind));
  const groups = new Map();
  for (const change of listed()) {
    const id = `${change.revision} ${change.key}`, group = change.namespace ?? OUTSIDE_NAMESPACES;
    if (!rowElements.has(id)) rowElements.set(id, rowOf(change));
    groups.set(group, [...groups.get(group) ?? [], rowElements.get(id)]);
  }
  byId("changes-list").replaceChildren(...[...groups].flatMap(([name, rows]) => [element("h2", {}, name), element("ol", {}, ...rows)]));
  const none = groups.size ? "" : "No deletion and no change of a spec was found. ";
  byId("changes-note").textContent = isScanning ? `Searching, now at revision ${next}…` : none + (gap && `The ${gap}.`);
  byId("changes-earlier").hidden = !next || isScanning;
}

const read = range => call("changes", { namespace: byId("changes-namespace").value, ...range });

async function scanEarlier(wanted) {
  const number = ++scans;
  try {
    for (gap = ""; next && !gap && listed().length < wanted && state.view === "changes";) {
      draw(true);
      const reply = await read({ last: next });
      if (number !== scans) return;
      changes.push(...reply.changes);
      [next, gap] = [reply.next ?? 0, reply.gap ?? ""];
    }
  } catch (error) {
    if (number === scans) notify(error.message, true);
  } finally {
    if (number === scans) draw(false);
  }
}

export function loadChanges() {
  const { time } = state.reach;
  byId("changes-reach").textContent = time ? `Undo reaches back to ${new Date(time).toLocaleString()}.`
    : "No member keeps a history on disk, so undo reaches only to the last compaction. Set disk-history = on.";
  rowElements.clear();
  changes = [];
  next = covered = state.revision;
  return scanEarlier(ROWS_WANTED);
}

export async function updateChanges() {
  const since = covered, last = state.revision, before = changes;
  if (last === since) return;
  const reply = await read({ last, since });
  if (changes !== before || covered !== since) return;
  if (reply.next > since) return loadChanges();
  covered = last;
  changes.unshift(...reply.changes);
  if (reply.changes.length) draw(false);
}

byId("changes-namespace").onchange = action(loadChanges);
byId("changes-kind").onchange = action(() => scanEarlier(ROWS_WANTED));
byId("changes-earlier").onclick = action(() => scanEarlier(listed().length + ROWS_WANTED));
