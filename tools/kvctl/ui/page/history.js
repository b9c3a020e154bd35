// The changes of the chosen key or folder, the newest first.
import { call } from "./api.js";
import { action, byId, element, linkTo, timeText } from "./dom.js";
import { eventsElements } from "./events.js";
import { revertLinks } from "./revert.js";
import { page, state } from "./state.js";

const list = byId("changes");
const REVISIONS_MAX = 60;
let loads = 0, next = 0, covered = 0, isPaged = false;  // the list has all changes after `next`, up to `covered`

const range = () => ({ key: state.chosen.name, prefix: state.chosen.isFolder });

function revisionElement(changes, isOpen) {
  const { revision, time } = changes;
  const item = element("li", {}, element("div", { className: "row" }, element("b", {}, `Revision ${revision}`),
    element("span", { className: "quiet space" }, time && timeText(time)), linkTo("View", () => page.travel(revision)), ...revertLinks(changes)),
  ...eventsElements(changes, revision - 1, revision, isOpen));
  item.dataset.revision = revision;
  return item;
}

export function clearHistory() {
  ++loads;
  next = covered = 0;
  isPaged = false;
  list.replaceChildren();
  byId("history-note").textContent = "";
  byId("earlier").hidden = true;
}

// An update leaves the list alone while the user reads or points at it.
export async function loadHistory({ isUpdate, isEarlier }) {
  const isInUse = () => isPaged || byId("history").scrollTop > 0 || list.matches(":hover, :focus-within");
  if (isUpdate && isInUse()) return;
  const number = ++loads, last = isEarlier ? next : state.at || state.revision, since = isUpdate ? covered : 0;
  const reply = await call("history", { ...range(), last, since });
  if (number !== loads || (isUpdate && isInUse())) return;
  const known = new Map([...list.children].map(item => [Number(item.dataset.revision), item]));
  const items = reply.revisions.map((changes, index) => known.get(changes.revision) ?? revisionElement(changes, !isUpdate && !isEarlier && index === 0 && changes.count === 1));
  isPaged = Boolean(isEarlier);
  if (!isEarlier) covered = last;
  if (since && !reply.next) {
    list.prepend(...items);
    for (; list.childElementCount > REVISIONS_MAX; list.lastChild.remove()) next = Number(list.lastChild.dataset.revision);
  } else {
    list[isEarlier ? "append" : "replaceChildren"](...items);
    next = reply.next ?? 0;
  }
  byId("earlier").hidden = !next;
  byId("history-note").textContent = next ? (list.childElementCount ? "" : `There are no changes after revision ${next}.`)
    : reply.oldest > 1 ? `Changes up to revision ${reply.oldest} are compacted.` : list.childElementCount ? "" : "There are no changes.";
}
byId("earlier").onclick = action(() => loadHistory({ isEarlier: true }));
