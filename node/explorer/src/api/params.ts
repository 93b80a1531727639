// Task params stay JSON text, because parsing rounds large integers and reorders keys that are numbers.
import { JsonReader } from "../verify/json-reader.ts";
import { member } from "../verify/json-value.ts";
import { objectMembers } from "../verify/text.ts";

/** No string can contain this, since its quotes would be escaped. */
const PARAMS_KEY = /[{,]"(former_)?(task_)?params(_genesis)?":(?=\{)/g;

/** Parses a response of the node. Each object of params in it becomes a string with its text. */
export function parseResponse(json: string): unknown {
  const reader = new JsonReader(json);
  let quoted = "";
  for (const { 0: key, index } of json.matchAll(PARAMS_KEY)) {
    if (index < reader.position) continue;
    quoted += json.slice(reader.position, index) + key;
    reader.position = index + key.length;
    quoted += JSON.stringify(reader.raw());
  }
  return JSON.parse(quoted + json.slice(reader.position));
}

export const modelParam = (params: string | null): unknown => member(JSON.parse(params ?? "{}"), "model");

/** A value is JSON text, and is absent on the side that lacks the param. */
export interface Change {
  name: string;
  from?: string;
  to?: string;
}

/** The params that differ. Those within a table that both sides have are named `table.key`. */
export function paramChanges(before: string | null, after: string | null, prefix = ""): Change[] {
  const old = new Map(objectMembers(before ?? ""));
  const next = new Map(objectMembers(after ?? ""));
  return [...new Set([...next.keys(), ...old.keys()])].flatMap((key) => {
    const change = { name: prefix + key, from: old.get(key), to: next.get(key) };
    const { name, from, to } = change;
    if (from?.[0] === "{" && to?.[0] === "{") return paramChanges(from, to, `${name}.`);
    return from === to ? [] : [change];
  });
}
