/** Access to parsed JSON of unknown form, and its encoding for receipts (docs/spec/gateway.md, section 9). */

import { compare, u64, utf8 } from "./bytes.ts";
import { check } from "./refusal.ts";

const DEPTH_MAX = 128;

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The value at a path of keys, or undefined. */
export function member(value: unknown, ...path: string[]): unknown {
  return path.reduce((parent, key) => (isObject(parent) ? parent[key] : undefined), value);
}

/** The items of a list; none for any other value. */
export function items(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}

/** Undefined for a text that is not JSON. */
export function tryParse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function parseJson(text: string, name: string): unknown {
  const value = tryParse(text);
  check(value !== undefined, "malformed", `${name} is not JSON`);
  return value;
}

function* encode(value: unknown, depth: number): Generator<Uint8Array> {
  check(depth <= DEPTH_MAX, "malformed", "the JSON is nested too deeply");
  if (typeof value === "string") {
    check(!/\p{Surrogate}/u.test(value), "malformed", "a string is not valid Unicode");
    const bytes = utf8(value);
    yield* [utf8("s"), u64(bytes.length), bytes];
  } else if (typeof value === "number") {
    const bytes = new Uint8Array(8);
    // Adding zero turns -0 into 0.
    new DataView(bytes.buffer).setFloat64(0, value + 0);
    yield* [utf8("d"), bytes];
  } else if (Array.isArray(value)) {
    yield* [utf8("a"), u64(value.length)];
    for (const item of value) yield* encode(item, depth + 1);
  } else if (isObject(value)) {
    const keys = Object.keys(value).sort((a, b) => compare(utf8(a), utf8(b)));
    yield* [utf8("o"), u64(keys.length)];
    for (const part of keys.flatMap((key) => [key, value[key]])) yield* encode(part, depth + 1);
  } else {
    yield utf8(value === true ? "t" : value === false ? "f" : "n");
  }
}

/** `C(value)`: independent of white space, key order and number formatting. */
export function canonical(value: unknown): Uint8Array {
  const parts = [...encode(value, 0)];
  const bytes = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
