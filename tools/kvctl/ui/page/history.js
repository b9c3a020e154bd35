// The changes of the chosen key or folder, the newest first, and reverting them.
import { call, readRecord } from "./api.js";
import { shown } from "./bytes.js";
import { diffElement } from "./diff.js";
import { action, ask, byId, counted, element, linkTo, notify, timeText } from "./dom.js";
import { page, state } from "./state.js";
import { mayLeaveValue } from "./value.js";

const list = byId("changes");
const REVISIONS_MAX = 60;
let loads = 0, next = 0, covered = 0, isPaged = false;  // the list has all changes after `next`, up to `covered`

const range = () => ({ key: state.chosen.name, prefix: state.chosen.isFolder });

// The values are read when it is opened.
function eventElement({ key, kind }, from, to, isOpen) {
  const details = element("details", {}, element("summary", {}, element("span", { className: `kind ${kind}` }, kind), shown(atob(key).slice(0, 300))));
  details.addEventListener("toggle", action(async () => {
    const [before, after] = await Promise.all([from, to].map(revision => readRecord(atob(key), revision)));
    details.append(diffElement(before?.value ?? null, after?.value ?? null));
  }), { once: true });
  details.open = isOpen;
  return details;
}

function eventsElements({ events, count = 0 }, from, to, isOpen) {
  return [...events.map(event => eventElement(event, from, to, isOpen)),
    count > events.length && element("p", { className: "quiet" }, `and ${counted(count - events.length, "more key")}`)];
}

function revisionElement(changes, isOpen) {
  const { revision, time } = changes, revert = linkTo("Revert to before", () => revertTo(revision - 1));
  revert.classList.add("writes");
  const item = element("li", {}, element("div", { className: "row" }, element("b", {}, `Revision ${revision}`),
    element("span", { className: "quiet space" }, time && timeText(time)), linkTo("View", () => page.travel(revision)), revert),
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

export async function revertTo(revision) {
  const asked = { ...range(), revision, withoutLeases: false }, name = shown(asked.key) || "all keys";
  if (!await mayLeaveValue()) return;
  for (;;) {
    const plan = await call("plan", asked), { base, count = 0, skipped, droppedTtls, needsParts } = plan;
    if (!count && !skipped) return notify(`Nothing to revert: the values equal those at revision ${revision}.`);
    const confirmation = `Revert ${counted(count, "key")}${needsParts ? " in parts" : ""}`;
    const choice = await ask(`Revert ${name} to revision ${revision}?`, [
      element("p", { className: needsParts ? "wrong" : "" }, needsParts
        ? "This is too much for one transaction. Others will see the keys partly reverted until it has ended."
        : "These changes are written as one new revision, unless one of the keys is changed first."),
      skipped && element("p", { className: "wrong" }, `Left out: ${counted(skipped, "key")} whose lease has ended. Without a lease, such a key would never expire.`),
      droppedTtls && element("p", { className: "wrong" }, `The TTL of ${counted(droppedTtls, "key")} is removed. The history does not tell whether there was one before.`),
      element("div", {}, ...eventsElements(plan, base, revision, count <= 3))], ...[skipped && "Include them", count && confirmation].filter(Boolean));
    if (!choice) return;
    asked.withoutLeases ||= choice !== confirmation;
    if (choice !== confirmation) continue;
    const done = await call("revert", { ...asked, base, count, inParts: Boolean(needsParts) });
    notify(`Reverted ${counted(count, "key")} at revision ${done.revision}.`);
    return page.travel(0);
  }
}
