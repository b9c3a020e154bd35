// The chosen key: its facts and its value, and saving or deleting it by compare-and-swap.
import { call, decodedRecord } from "./api.js";
import { shown, sizeText } from "./bytes.js";
import { diffElement, versionElement } from "./diff.js";
import { action, ask, byId, element, grouped, notify } from "./dom.js";
import { editedValue, isEdited, setValue } from "./editor.js";
import { page, state } from "./state.js";

let record = null, loads = 0, isWriting = false;  // a null record: there is no such key

function showRecord(next, keepsForm) {
  record = next;
  setValue(record?.value ?? "", { locked: state.readOnly || state.at > 0, keepsForm });
  byId("facts").textContent = !record ? (state.at ? "This key did not exist at that revision." : "This key does not exist. Saving creates it.")
    : [`Value of ${sizeText(record.value.length)}`, `version ${grouped(record.version)}`, `created at revision ${record.created}`,
      `modified at ${record.modified}`, record.lease && `lease ${record.lease}`, record.ttl && "has a TTL"].filter(Boolean).join(" · ");
  byId("editor-note").textContent = "";
  byId("save").disabled = state.at > 0;
  byId("delete").disabled = state.at > 0 || !record;
}

// Nothing of the previous key may be saved under the name of the next one.
export function clearValue() {
  ++loads;
  record = null;
  setValue("", { locked: true });
  byId("facts").textContent = byId("editor-note").textContent = "";
  byId("save").disabled = byId("delete").disabled = true;
}

// An update never replaces what the user has typed.
export async function loadValue({ isUpdate }) {
  const number = ++loads, isLoaded = byId("facts").textContent !== "";
  const reply = await call("get", { key: state.chosen.name, revision: state.at, known: isUpdate ? record?.modified : 0 });
  if (number !== loads || isWriting || reply.unchanged || (isUpdate && isLoaded && !record && !reply.record)) return;
  if (isEdited()) byId("editor-note").textContent = "Somebody has changed this key meanwhile. Saving will show both versions.";
  else showRecord(decodedRecord(reply.record), isLoaded);
}

export async function mayLeaveValue() {
  if (!isEdited()) return true;
  if (!await ask("Discard your changes?", [element("p", {}, `${shown(state.chosen.name)} is not saved.`)], "Discard")) return false;
  clearValue();
  return true;
}

// `mine` is null for a deletion.
async function write(mine) {
  const key = state.chosen.name;
  for (let modified = record?.modified ?? 0; ;) {
    const reply = await call(mine === null ? "delete" : "save", { key, value: mine ?? "", modified });
    if (!reply.conflict) {
      notify(`${mine === null ? "Deleted" : "Saved"} at revision ${reply.revision}.`);
      return true;
    }
    const theirs = decodedRecord(reply.record), present = theirs?.value ?? null;
    const choice = await ask(`${shown(key)} was changed meanwhile`, [
      element("div", { className: "versions" }, versionElement(theirs ? `In the cluster, since revision ${theirs.modified}` : "In the cluster", present),
        versionElement("Yours", mine)),
      element("p", { className: "quiet" }, "What your version would change:"), diffElement(present, mine)], "Take theirs", "Write mine");
    if (choice !== "Write mine") return choice !== "";
    modified = theirs?.modified ?? 0;
  }
}

async function writeAndReload(mine) {
  if (isWriting) return;
  const { chosen } = state;
  isWriting = byId("editor").readOnly = true;
  try {
    if (await write(mine) && chosen === state.chosen) showRecord(null, true);
  } finally {
    isWriting = byId("editor").readOnly = false;
  }
  await page.refresh();
}

byId("save").onclick = action(() => writeAndReload(editedValue()));
byId("delete").onclick = action(async () => {
  const seen = record, note = element("p", {}, "Its history can bring it back, until that is compacted.");
  if (!await ask(`Delete ${shown(state.chosen.name)}?`, [note], "Delete")) return;
  record = seen;
  await writeAndReload(null);
});
byId("editor").onkeydown = event => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && !state.readOnly) byId("save").click();
};
addEventListener("beforeunload", event => isEdited() && event.preventDefault());
