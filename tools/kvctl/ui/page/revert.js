// The revert dialog, and the links in the history that open it.
import { call } from "./api.js";
import { shown } from "./bytes.js";
import { ask, counted, element, linkTo, notify } from "./dom.js";
import { eventsElements } from "./events.js";
import { page, state } from "./state.js";
import { mayLeaveValue } from "./value.js";

const KUBERNETES_ROOT = "/registry/", NAMESPACES = `${KUBERNETES_ROOT}namespaces/`;
const INCLUSIONS = {
  includeLive: { label: "Include live keys", risk: "Including them can give a lock to two holders." },
  withoutLeases: { label: "Include expired keys", risk: "If included, they never expire." },
};

const chosenRange = () => ({ key: state.chosen.name, prefix: state.chosen.isFolder });
const chosenName = () => shown(state.chosen.name) || "all keys";
const warning = text => element("p", { className: "wrong" }, text);

export const revertTo = revision => revert(`Revert ${chosenName()} to revision ${revision}?`, { ...chosenRange(), revision });

const undoOnly = revision => revert(`Undo revision ${revision} in ${chosenName()}?`, { ...chosenRange(), revision: revision - 1, lastUndone: revision },
  "Later changes are kept.");

const restoreNamespace = (namespace, revision) => revert(`Restore the namespace ${shown(namespace)}?`, { key: KUBERNETES_ROOT, prefix: true, namespace, revision },
  "Its objects come back as they were before the deletion began, but deleted volumes and load balancers do not. " +
  "Stop the controller managers first, or the garbage collector may delete objects that have an owner again.");

// Undoing only the last revision of a namespace's deletion would bring it back empty and terminating.
export function revertLinks({ revision, events, count }) {
  const key = count === 1 && events[0].kind === "deleted" ? atob(events[0].key) : "";
  const links = key.startsWith(NAMESPACES) ? [linkTo("Restore namespace", () => restoreNamespace(key.slice(NAMESPACES.length), revision))]
    : [linkTo("Undo only this", () => undoOnly(revision)), linkTo("Revert to before", () => revertTo(revision - 1))];
  for (const link of links) link.classList.add("writes");
  return links;
}

function planElements(plan, note) {
  const { base, target, time, count, needsParts } = plan;
  return [
    element("p", {}, `The old values are those of revision ${target}${time ? `, written at ${time}` : ", whose time is unknown"}. `, note),
    needsParts ? warning("This is too much for one transaction. Others will see the keys partly reverted until it has ended.")
      : count && element("p", {}, "These changes are written as one new revision, unless one of the keys is changed first."),
    ...plan.warnings.map(text => warning(`Warning: ${text}.`)),
    ...plan.omitted.map(group => element("details", { className: "omitted", open: group.count <= 3 },
      element("summary", { className: "wrong" }, `Left out: ${group.text}. `, INCLUSIONS[group.inclusion]?.risk),
      ...eventsElements(group, base, target, !group.inclusion && group.count <= 3))),
    element("div", {}, ...eventsElements(plan, base, target, count <= 3))];
}

async function revert(title, asked, note = "") {
  if (!await mayLeaveValue()) return;
  for (;;) {
    const plan = await call("plan", asked), { base, target, count = 0, omitted, needsParts } = plan;
    if (!count && !omitted.length) return notify(`Nothing to revert: the values equal those at revision ${target}.`);
    const inclusions = Object.keys(INCLUSIONS).filter(name => omitted.some(group => group.inclusion === name));
    const labels = inclusions.map(name => INCLUSIONS[name].label), confirmation = `Revert ${counted(count, "key")}${needsParts ? " in parts" : ""}`;
    const choice = await ask(title, planElements(plan, note), ...labels, ...(count ? [confirmation] : []));
    if (!choice) return;
    if (choice !== confirmation) {
      asked[inclusions[labels.indexOf(choice)]] = true;
      continue;
    }
    const done = await call("revert", { ...asked, base, count, inParts: Boolean(needsParts) });
    await page.travel(0);
    return notify(`Reverted ${counted(count, "key")} at revision ${done.revision}.`);
  }
}
