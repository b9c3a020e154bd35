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

export function shown(bytes) {
  const text = textOf(bytes);
  return text === null ? bytes.replace(/[^ -~]/g, escaped) : visible(text);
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
