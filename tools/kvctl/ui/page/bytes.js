// Keys and values are bytes, held as strings with one character for each byte. These functions show and parse them.

export function bytesOf(text) {
  const encoded = new TextEncoder().encode(text), parts = [];
  for (let at = 0; at < encoded.length; at += 8192) parts.push(String.fromCharCode(...encoded.subarray(at, at + 8192)));
  return parts.join("");
}

// Null: they are not UTF-8.
export function textOf(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; ++at) array[at] = bytes.charCodeAt(at);
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(array);
  } catch {
    return null;
  }
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));
const escaped = bytes => [...bytes].map(byte => `\\x${HEX[byte.charCodeAt(0)]}`).join("");

// What is invisible, or would change the direction of the text around it, appears as \xNN.
export function visible(text) {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\u200b\ufeff]/gu, character => escaped(bytesOf(character)));
}

// Each match is one UTF-8 character, or bytes that are none.
const NOT_ASCII = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;

// A backslash is escaped too where it would look like an escape.
function withEscapes(bytes) {
  const plain = bytes.replace(/\\(?=x[0-9a-f]{2})/g, escaped);
  return textOf(plain) ?? plain.replace(NOT_ASCII, part => (part.length > 1 && textOf(part)) || escaped(part));
}

// For keys, in which unusual spaces and spaces at the ends would pass unseen.
export const shown = bytes => visible(withEscapes(bytes)).replace(/^ | $|[^\P{Zs} ]/gu, space => escaped(bytesOf(space)));

export const visibleLines = text => text.replace(/[^\t\n]+/g, visible);
export const shownLines = bytes => visibleLines(withEscapes(bytes));

// Says why a text field would not keep these bytes, or returns "". A field turns all line ends into \n.
export function obstacleToEditing(bytes) {
  const line = index => `line ${bytes.slice(0, index).split("\n").length}`;
  if (textOf(bytes) === null)
    for (const { 0: part, index } of bytes.matchAll(NOT_ASCII))
      if (textOf(part) === null) return `${escaped(part)} at byte ${index}, in ${line(index)}, is not UTF-8`;
  const control = /[^\t\r\n -~\x80-\xff]|\xc2[\x80-\x9f]|\r(?!\n)/.exec(bytes);
  if (control) return `${escaped(control[0])} at byte ${control.index}, in ${line(control.index)}, is a control character`;
  const crlf = bytes.indexOf("\r\n"), lf = bytes.search(/(?<!\r)\n/);
  return crlf >= 0 && lf >= 0 ? `${line(crlf)} ends with CR LF, but ${line(lf)} with LF` : "";
}

export function hexOf(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) lines.push([...bytes.slice(at, at + 16)].map(byte => HEX[byte.charCodeAt(0)]).join(" "));
  return lines.join("\n");
}

// Null: it is not pairs of hexadecimal digits.
export function bytesOfHex(text) {
  const words = text.split(/\s+/);
  if (words.some(word => word.length % 2 || /[^0-9a-f]/i.test(word))) return null;
  return words.join("").replace(/../g, pair => String.fromCharCode(parseInt(pair, 16)));
}

// Changes only white space: parsing and printing would round large numbers, and drop repeated names. Null: no JSON.
export function indentedJson(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const line = () => "\n" + "  ".repeat(Math.min(depth, 40));
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|\s+/g, token => {
    if (token[0] === '"') return token;
    if (token === "[" || token === "{") return ++depth, token + line();
    if (token === "]" || token === "}") return --depth, line() + token;
    return token === "," ? "," + line() : token === ":" ? ": " : token.replace(/\s/g, "");
  });
}

export function sizeText(bytes) {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), 4), number = bytes / 1000 ** power;
  return `${number.toFixed(power > 0 && number < 10 ? 1 : 0)} ${["B", "kB", "MB", "GB", "TB"][power]}`;
}
