// The changes of the chosen key or folder, the newest first.
import { addressOf, remember } from "./address.js";
import { call } from "./api.js";
import { bytesOf, textOf } from "./bytes.js";
import { action, byId, element, notify, timeText } from "./dom.js";
import { eventsElements } from "./events.js";
import { revertLinks } from "./revert.js";
import { state } from "./state.js";

const list = byId("changes");
const REVISIONS_MAX = 60, MATCHES_WANTED = 30;
let loads = 0, scans = 0, oldest = 1, next = 0, covered = 0, isPaged = false;  // the list has all changes after `next`, up to `covered`

const range = () => ({ oldestOnDisk: state.reach.first, key: state.chosen.name, prefix: state.chosen.isFolder, ...state.chosen.isFolder && state.filter });
const isFiltered = () => Boolean(range().text || range().deletions);

function revisionElement(changes, isOpen) {
  const { revision, time } = changes;
  const item = element("li", {}, element("div", { className: "row" }, element("b", {}, `Revision ${revision}`),
    element("span", { className: "quiet space" }, time && timeText(time)),
    element("a", { href: addressOf({ ...state, at: revision }) }, "View"), ...revertLinks(changes)),
  ...eventsElements(changes, revision - 1, revision, isOpen));
  item.dataset.revision = revision;
  return item;
}

export function clearHistory() {
  ++loads;
  ++scans;
  byId("filter-text").value = textOf(state.filter.text) ?? "";
  byId("filter-deletions").checked = state.filter.deletions;
  next = covered = 0;
  isPaged = false;
  list.replaceChildren();
  byId("history-note").textContent = "";
  byId("earlier").hidden = true;
}

function showEnd(isScanning) {
  const none = list.childElementCount ? "" : `There are no ${isFiltered() ? "such " : ""}changes${next ? ` after revision ${next}` : ""}. `;
  byId("earlier").hidden = !next || isScanning;
  byId("history-note").textContent = isScanning ? `Searching, now at revision ${next}…`
    : none + (!next && oldest > 1 ? `Changes up to revision ${oldest} are compacted.` : "");
}

// One call scans only for a moment, so this goes on until the list has `wanted` revisions, or the history ends.
async function scanEarlier(wanted) {
  const number = ++scans;
  try {
    while (next && list.childElementCount < wanted && !byId("history").hidden) {
      showEnd(true);
      const last = next, reply = await call("history", { ...range(), last });
      if (number !== scans || last !== next || reply.next === last) return;
      list.append(...reply.revisions.map(changes => revisionElement(changes, false)));
      [next, oldest] = [reply.next ?? 0, reply.oldest];
    }
  } catch (error) {
    if (number === scans) notify(error.message, true);
  } finally {
    if (number === scans) showEnd(false);
  }
}

// An update leaves the list alone while the user reads or points at it.
export async function loadHistory({ isUpdate }) {
  const isInUse = () => isPaged || byId("history").scrollTop > 0 || list.matches(":hover, :focus-within");
  if (isUpdate && isInUse()) return;
  const number = ++loads, last = state.at || state.revision, since = isUpdate ? covered : 0;
  const reply = await call("history", { ...range(), last, since });
  if (number !== loads || (isUpdate && isInUse())) return;
  const known = new Map([...list.children].map(item => [Number(item.dataset.revision), item]));
  const items = reply.revisions.map((changes, index) => known.get(changes.revision) ?? revisionElement(changes, !since && index === 0 && changes.count === 1));
  [isPaged, covered, oldest] = [false, last, reply.oldest];
  if (since && !reply.next) {
    if (items.length === 0) return;
    list.prepend(...items);
    for (; list.childElementCount > REVISIONS_MAX; list.lastChild.remove()) next = Number(list.lastChild.dataset.revision);
  } else {
    list.replaceChildren(...items);
    next = reply.next ?? 0;
  }
  // A scan is work for the node, so merely opening a folder starts none.
  scanEarlier(isFiltered() ? MATCHES_WANTED : state.chosen.isFolder ? 0 : 1);
}

byId("earlier").onclick = action(() => {
  isPaged = true;
  return scanEarlier(list.childElementCount + 1);
});

let typing;
byId("filter").oninput = () => {
  state.filter = { text: bytesOf(byId("filter-text").value), deletions: byId("filter-deletions").checked };
  remember(state, { replaces: true });
  clearHistory();
  clearTimeout(typing);
  typing = setTimeout(action(() => loadHistory({})), 200);
};
