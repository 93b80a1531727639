// Keys and ids as people type them.
import { hexToBytes } from "@noble/hashes/utils.js";
import { decodeAddress, encodeAddress } from "../verify/address.ts";

/** 32 bytes of hexadecimal, with or without `0x`, in the API's form; otherwise null. */
export const parseHex = (text: string): string | null =>
  /^(?:0x)?([0-9a-f]{64})$/.exec(text.toLowerCase())?.[1] ?? null;

/** The SS58 address of a key that is given as SS58 or in hexadecimal; otherwise null. */
export function parseAddress(text: string): string | null {
  const hex = parseHex(text);
  const key = hex ? hexToBytes(hex) : decodeAddress(text);
  return key && encodeAddress(key);
}
