// The revert dialog, and the links in the history that open it.
import { call } from "./api.js";
import { shown } from "./bytes.js";
import { ask, counted, element, linkTo, notify } from "./dom.js";
import { eventsElements } from "./events.js";
import { page, state } from "./state.js";
import { mayLeaveValue } from "./value.js";

export function revertLinks({ revision }) {
  const link = linkTo("Revert to before", () => revertTo(revision - 1));
  link.classList.add("writes");
  return [link];
}

export async function revertTo(revision) {
  const asked = { key: state.chosen.name, prefix: state.chosen.isFolder, revision, withoutLeases: false }, name = shown(asked.key) || "all keys";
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
