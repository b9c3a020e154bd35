// Exports or deletes the chosen folder.
import { call } from "./api.js";
import { shown } from "./bytes.js";
import { ask, counted, element, notify } from "./dom.js";
import { page, state } from "./state.js";

// All pages are read at one revision, and the file is offered only when it is complete.
export async function exportFolder() {
  const key = state.chosen.name, revision = state.at || (await call("state")).revision, parts = [], totals = { count: 0, endedLeases: 0, unknownTtls: 0 };
  for (let after = ""; ;) {
    const reply = await call("export", { key, revision, after });
    if (!reply.count) break;
    parts.push(new Blob([reply.lines]));
    for (const name in totals) totals[name] += reply[name] ?? 0;
    after = atob(reply.last);
    notify(`Exporting: ${counted(totals.count, "key")}…`);
  }
  const { count, endedLeases, unknownTtls } = totals;
  if (!count) return notify("There are no keys to export.");
  const href = URL.createObjectURL(new Blob(parts));
  element("a", { href, download: `${key.slice(0, 100).match(/\w+/g)?.join("-") ?? "keys"}-${revision}.jsonl` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
  notify([`Exported ${counted(count, "key")} at revision ${revision}, for kvctl import.`,
    endedLeases && `The lease of ${counted(endedLeases, "key")} has ended; such keys expire soon after an import.`,
    unknownTtls && `Any TTL of ${counted(unknownTtls, "key")} is unknown, and left out.`].filter(Boolean).join(" "), endedLeases + unknownTtls > 0);
}

export async function deleteFolder() {
  const key = state.chosen.name, { base, count, keys, hasLeases } = await call("planDeletion", { key });
  if (!count) return notify("There are no keys to delete.");
  const isConfirmed = await ask(`Delete all keys that begin with ${shown(key)}?`, [
    element("p", {}, "They are deleted in one revision, unless one is written first. The history can bring them back, until it is compacted."),
    hasLeases && element("p", { className: "wrong" }, "Some have a lease. Running programs may hold them as locks or registrations."),
    element("ul", {}, ...keys.map(each => element("li", {}, shown(atob(each).slice(0, 300))))),
    count > keys.length && element("p", { className: "quiet" }, `and ${counted(count - keys.length, "more key")}`)], `Delete ${counted(count, "key")}`);
  if (!isConfirmed) return;
  notify(`Deleted the folder at revision ${(await call("deleteFolder", { key, base })).revision}.`);
  await page.refresh();
}
