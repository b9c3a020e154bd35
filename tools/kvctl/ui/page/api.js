// Calls to kvctl. Strings in the arguments are bytes (bytes.js), and go out in base64.
import { token } from "./address.js";

export class CallError extends Error {
  constructor(message, code) {
    super(message);
    this.code = code;
  }
}

export async function call(name, given = {}) {
  const body = JSON.stringify(given, (_, value) => typeof value === "string" ? btoa(value) : value);
  let response, text;
  try {
    response = await fetch(`api/${name}`, { method: "POST", referrerPolicy: "same-origin", body: `${token()}\n${body}` });
    text = await response.text();
  } catch {
    throw new CallError("kvctl ui does not answer. Start it again, and open its new address.", "connection");
  }
  if (!response.ok) throw new CallError(text.trim(), "refused");
  const reply = JSON.parse(text);
  if (reply.error) throw new CallError(reply.error[0].toUpperCase() + reply.error.slice(1), reply.code);
  return reply;
}

export function decodedRecord(record) {
  return record && { ...record, value: atob(record.value) };
}

// Null: there is no such key.
export async function readRecord(key, revision) {
  return decodedRecord((await call("get", { key, revision })).record);
}
