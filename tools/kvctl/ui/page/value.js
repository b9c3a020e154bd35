// The chosen key: its facts and its value, and saving or deleting it by compare-and-swap.
import { call, decodedRecord } from "./api.js";
import { shown, sizeText, visible } from "./bytes.js";
import { decode } from "./decoded.js";
import { diffElement, versionElement } from "./diff.js";
import { action, ask, byId, durationText, element, grouped, notify } from "./dom.js";
import { breaksJson, editedValue, isEdited, setValue } from "./editor.js";
import { page, state } from "./state.js";

let record = null, recordAt = 0, loads = 0, isWriting = false, showsSecret = false;  // a null record: there is no such key

export const expires = () => Boolean(record?.lease || record?.ttl);

function showRecord(next, keepsForm, object) {
  [record, recordAt] = [next, state.at];
  setValue(record?.value ?? "", { locked: state.readOnly || state.at > 0, keepsForm, object });
  byId("facts").textContent = !record ? (state.at ? "This key did not exist at that revision." : "This key does not exist. Saving creates it.")
    : [object && visible(object.title), `Value of ${sizeText(record.value.length)}`, `version ${grouped(record.version)}`, `created at revision ${record.created}`,
      `modified at ${record.modified}`, record.lease && `lease ${record.lease}`, record.ttl && "has a TTL"].filter(Boolean).join(" · ");
  byId("editor-note").textContent = "";
  byId("save").disabled = state.at > 0;
  byId("delete").disabled = state.at > 0 || !record;
}

// Nothing of the previous key may be saved under the name of the next one.
export function clearValue() {
  ++loads;
  record = null;
  showsSecret = false;
  setValue("", { locked: true });
  byId("facts").textContent = byId("time-left").textContent = byId("editor-note").textContent = "";
  byId("save").disabled = byId("delete").disabled = true;
}

// An update never replaces what the user has typed.
export async function loadValue({ isUpdate }) {
  const number = ++loads, isLoaded = byId("facts").textContent !== "";
  const reply = await call("get", { key: state.chosen.name, revision: state.at, known: isUpdate && recordAt === state.at ? record?.modified : 0 });
  const next = decodedRecord(reply.record), object = next && await decode(next.value, showsSecret);
  if (number !== loads || isWriting) return;
  byId("time-left").textContent = reply.left ? ` · expires in ${durationText(reply.left)}` : "";
  if (reply.unchanged || (isUpdate && isLoaded && !record && !next)) return;
  if (!isEdited()) showRecord(next, isLoaded, object);
  else if (next?.modified !== record?.modified) byId("editor-note").textContent = "Somebody has changed this key meanwhile. Saving will show both versions.";
}

export async function mayLeaveValue() {
  if (!isEdited()) return true;
  if (!await ask("Discard your changes?", [element("p", {}, `${shown(state.chosen.name)} is not saved.`)], "Discard")) return false;
  clearValue();
  return true;
}

// `mine` is null for a deletion.
async function write(mine) {
  const key = state.chosen.name, expiry = record?.lease ? "lease" : record?.ttl && "TTL";
  for (let modified = record?.modified ?? 0; ;) {
    const reply = await call(mine === null ? "delete" : "save", { key, value: mine ?? "", modified });
    if (!reply.conflict) {
      notify(`${mine === null ? "Deleted" : "Saved"} at revision ${reply.revision}.`);
      return true;
    }
    const theirs = decodedRecord(reply.record), present = theirs?.value ?? null;
    const losesExpiry = expiry && !theirs && mine !== null, confirmation = losesExpiry ? `Write without a ${expiry}` : "Write mine";
    const choice = await ask(`${shown(key)} was changed meanwhile`, [
      losesExpiry && element("p", { className: "wrong" }, `Its ${expiry} has ended, or the key was deleted. If you write it now, it will never expire.`),
      element("div", { className: "versions" }, versionElement(theirs ? `In the cluster, since revision ${theirs.modified}` : "In the cluster", present),
        versionElement("Yours", mine)),
      element("p", { className: "quiet" }, "What your version would change:"), diffElement(present, mine)],
    ...losesExpiry ? [confirmation, "Leave it deleted"] : ["Take theirs", confirmation]);
    if (choice !== confirmation) return choice !== "";
    modified = theirs?.modified ?? 0;
  }
}

async function writeAndReload(mine) {
  if (isWriting) return;
  const { chosen } = state;
  isWriting = true;
  try {
    if (await write(mine) && chosen === state.chosen) showRecord(null, true);
  } finally {
    isWriting = false;
  }
  await page.refresh();
}

byId("save").onclick = action(async () => {
  if (breaksJson() && !await ask("Save invalid JSON?", [element("p", {}, "The stored value is JSON, and yours is not.")], "Save anyway")) return;
  await writeAndReload(editedValue());
});
byId("show-secret").onclick = action(async () => {
  showsSecret = true;
  const seen = record, object = await decode(seen.value, true);
  if (seen === record) showRecord(seen, true, object);
});
byId("delete").onclick = action(async () => {
  const seen = record, note = element("p", {}, "Its history can bring it back, until that is compacted.");
  if (!await ask(`Delete ${shown(state.chosen.name)}?`, [note], "Delete")) return;
  record = seen;
  await writeAndReload(null);
});
byId("editor").onkeydown = event => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && !state.readOnly && !byId("save").hidden) byId("save").click();
};
byId("editor").addEventListener("beforeinput", event => isWriting && event.preventDefault());
addEventListener("beforeunload", event => isEdited() && event.preventDefault());
