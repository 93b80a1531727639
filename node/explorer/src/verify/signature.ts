import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberLE } from "@noble/curves/utils.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { concatBytes } from "@noble/hashes/utils.js";
import { equal, hash, u64, utf8 } from "./bytes.ts";

const { Point } = ed25519;

export const PROTOCOL_VERSION = 1;

/** The bytes that the signer of an item or a vote signs (docs/spec/items.md). */
export function signedMessage(subnet: Uint8Array, kind: number, body: Uint8Array): Uint8Array {
  const u32 = (value: number) => u64(value).subarray(4);
  const digest = hash(utf8("ganglion/item"), u32(PROTOCOL_VERSION), subnet, u32(kind), body);
  return concatBytes(utf8("ganglion/1 "), digest);
}

/** Like the node, this accepts a public key whose y coordinate is not reduced. */
function decodeKey(bytes: Uint8Array): typeof Point.BASE | null {
  try {
    return Point.fromBytes(bytes, true);
  } catch {
    return null;
  }
}

/**
 * Verifies an ed25519 signature with the cofactorless equation, as the node does. The library's own
 * `verify` multiplies by the cofactor, and so accepts signatures that the node refuses.
 */
export function verifyStrict(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  const r = signature.subarray(0, 32);
  const s = bytesToNumberLE(signature.subarray(32));
  const point = decodeKey(key);
  if (s >= Point.Fn.ORDER || point === null || point.isSmallOrder()) return false;
  const challenge = bytesToNumberLE(sha512(concatBytes(r, key, message))) % Point.Fn.ORDER;
  const expected = Point.BASE.multiplyUnsafe(s).subtract(point.multiplyUnsafe(challenge));
  return !expected.isSmallOrder() && equal(expected.toBytes(), r);
}
