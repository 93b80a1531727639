import { blake2b } from "@noble/hashes/blake2.js";
import { concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { base58 } from "@scure/base";

const PREFIX = 42;

function encode(key: Uint8Array): string {
  const payload = concatBytes(Uint8Array.of(PREFIX), key);
  const checksum = blake2b(concatBytes(utf8ToBytes("SS58PRE"), payload)).subarray(0, 2);
  return base58.encode(concatBytes(payload, checksum));
}

/** 32 bytes of hexadecimal, with or without `0x`, in the API's form; otherwise null. */
export const parseHex = (text: string): string | null =>
  /^(?:0x)?([0-9a-f]{64})$/.exec(text.toLowerCase())?.[1] ?? null;

/** The SS58 address of a key that is given as SS58 or in hexadecimal; otherwise null. */
export function parseAddress(text: string): string | null {
  const hex = parseHex(text);
  if (hex) return encode(hexToBytes(hex));
  if (!/^5[1-9A-HJ-NP-Za-km-z]{47}$/.test(text)) return null;
  return encode(base58.decode(text).subarray(1, 33)) === text ? text : null;
}
