/** SS58 addresses with prefix 42. */

import { blake2b } from "@noble/hashes/blake2.js";
import { concatBytes } from "@noble/hashes/utils.js";
import { base58 } from "@scure/base";
import { fromHex, utf8 } from "./bytes.ts";

const PREFIX = Uint8Array.of(42);

export function encodeAddress(key: Uint8Array): string {
  const checksum = blake2b(concatBytes(utf8("SS58PRE"), PREFIX, key)).subarray(0, 2);
  return base58.encode(concatBytes(PREFIX, key, checksum));
}

/** The key of an SS58 address, or of 64 hex digits after `0x`. Null for any other text. */
export function decodeAddress(text: string): Uint8Array | null {
  if (/^0x[0-9a-fA-F]{64}$/.test(text)) return fromHex(text.slice(2));
  if (!/^[1-9A-HJ-NP-Za-km-z]{48}$/.test(text)) return null;
  const key = base58.decode(text).slice(1, 33);
  return encodeAddress(key) === text ? key : null;
}
