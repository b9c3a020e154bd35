// A value as text, JSON or hex. Unless the user has changed the field, the value keeps its very bytes.
import { bytesOf, bytesOfHex, hexOf, indentedJson, textOf } from "./bytes.js";
import { action, byId, press } from "./dom.js";

const field = byId("editor");
let original = "", value = "", form = "text", chosenForm = "text", shownText = "", lineEnd = "\n", isLocked = false;

// A text field turns all line ends into \n, so only a text with one kind of them can be edited as text.
function textForms(bytes) {
  const text = textOf(bytes);
  if (text === null || /[^\P{Cc}\t\r\n]/u.test(text)) return {};
  const end = !text.includes("\r") ? "\n" : /\r(?!\n)|(?<!\r)\n/.test(text) ? null : "\r\n";
  return { text: end ? text : undefined, json: indentedJson(text) ?? undefined, end };
}

function show(wanted) {
  const forms = textForms(value);
  form = forms[wanted] !== undefined ? wanted : wanted !== "hex" && forms.text !== undefined ? "text" : "hex";
  lineEnd = forms.end ?? "\n";
  field.value = forms[form] ?? hexOf(value);
  field.readOnly = isLocked;
  shownText = field.value;
  press(byId("forms"), "form", form);
  return form === wanted;
}

export function setValue(bytes, { locked, keepsForm }) {
  original = value = bytes;
  isLocked = locked;
  const { scrollTop } = field;
  if (!keepsForm) chosenForm = "text";
  show(chosenForm);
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

for (const button of byId("forms").children) {
  button.onclick = action(() => {
    value = editedValue();
    chosenForm = button.dataset.form;
    if (show(chosenForm)) return;
    chosenForm = form;
    throw new Error(form === "text" ? "This value is not JSON."
      : "This value has invalid UTF-8, control characters or mixed line ends, which only hex keeps.");
  });
}
