// A value as a Kubernetes object, text, JSON or hex. Unless the user has changed the field, the value keeps its very bytes.
import { bytesOf, bytesOfHex, hexOf, indentedJson, obstacleToEditing, shownLines, textOf, visibleLines } from "./bytes.js";
import { action, byId, press } from "./dom.js";
import { showHexMargin } from "./hex_margin.js";

// A text field lays out all of its text at once, which takes seconds for a large value.
const PREVIEW = /^(?:[^\n]*\n){0,3000}[^\n]*/, PREVIEW_LENGTH_MAX = 150000;

const field = byId("editor");
let original = "", value = "", decoded = null, form = "text", chosenForm = "object", shownText = "", lineEnd = "\n", isLocked = false, showsAll = false;

const jsonOf = bytes => indentedJson(textOf(bytes) ?? "");

// Each returns the text of the field, or null if the value has no such form. A form with a note is read-only.
const forms = {
  object: () => decoded && value === original ? { text: visibleLines(decoded.text), note: `Read-only${decoded.note ? `; ${decoded.note}` : ""}.` } : null,
  text: () => {
    const obstacle = obstacleToEditing(value);
    return obstacle ? { text: shownLines(value), note: `Read-only, because ${obstacle}. Edit it as Hex.` } : { text: textOf(value) };
  },
  json: () => {
    const text = jsonOf(value);
    return text && { text };
  },
  hex: () => ({ text: hexOf(value) }),
};

function show() {
  const wanted = decoded?.hidden ? "object" : chosenForm, content = forms[wanted]();
  form = content ? wanted : "text";
  const { text, note = "" } = content ?? forms.text();
  const part = showsAll ? text : PREVIEW.exec(text.slice(0, PREVIEW_LENGTH_MAX))[0], isCut = part.length < text.length;
  lineEnd = value.includes("\r\n") ? "\r\n" : "\n";
  Object.assign(field, { value: part, readOnly: isLocked || isCut || note !== "" });
  shownText = field.value;
  byId("form-note").textContent = note + (isCut ? " Only the start of this large value is shown." : "");
  byId("show-all").hidden = !isCut;
  byId("show-secret").hidden = !decoded?.hidden;
  byId("save").hidden = form === "object";
  for (const button of byId("forms").children) {
    if (button.dataset.form === "object") button.hidden = !decoded;
    else button.disabled = Boolean(decoded?.hidden);
  }
  press(byId("forms"), "form", form);
  showHexMargin(form === "hex");
}

// `object` is the result of decode().
export function setValue(bytes, { locked, keepsForm, object = null }) {
  original = value = bytes;
  decoded = object;
  isLocked = locked;
  const { scrollTop } = field;
  if (!keepsForm) [chosenForm, showsAll] = ["object", false];
  show();
  field.scrollTop = keepsForm ? scrollTop : 0;
}

// Throws if the field is not what its form needs.
export function editedValue() {
  if (field.value === shownText) return value;
  if (form === "json") {
    try {
      JSON.parse(field.value);
    } catch (error) {
      throw new Error(`This is not valid JSON: ${error.message}`);
    }
  }
  const bytes = form === "hex" ? bytesOfHex(field.value) : bytesOf(field.value.replaceAll("\n", lineEnd));
  if (bytes === null) throw new Error("Hex takes pairs of the digits 0 to 9 and a to f, with any blanks between pairs.");
  return bytes;
}

export const isEdited = () => value !== original || field.value !== shownText;

// A number or a word is JSON only by chance, so only objects and arrays count.
export const breaksJson = () => form === "text" && /^\s*[[{]/.test(original) && jsonOf(original) !== null && jsonOf(editedValue()) === null;

for (const button of byId("forms").children) {
  button.onclick = action(() => {
    value = editedValue();
    chosenForm = button.dataset.form;
    show();
    if (form === chosenForm) return;
    chosenForm = form;
    throw new Error(button.dataset.form === "json" ? "This value is not JSON." : "Only a saved value is shown as an object.");
  });
}
byId("show-all").onclick = () => {
  showsAll = true;
  show();
};
