import { blake3 } from "@noble/hashes/blake3.js";
import { concatBytes } from "@noble/hashes/utils.js";

export { bytesToHex as toHex, hexToBytes as fromHex } from "@noble/hashes/utils.js";

const encoder = new TextEncoder();

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** A number as 8 big-endian bytes. */
export function u64(value: bigint | number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return bytes;
}

/** Orders byte strings lexicographically. */
export function compare(a: Uint8Array, b: Uint8Array): number {
  for (let at = 0; at < a.length && at < b.length; at++) {
    const difference = (a[at] ?? 0) - (b[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equal(a: Uint8Array, b: Uint8Array): boolean {
  return compare(a, b) === 0;
}

/** The BLAKE3 digest of the concatenated parts. */
export function hash(...parts: Uint8Array[]): Uint8Array {
  return blake3(concatBytes(...parts));
}

/** `H(tag, parts)` of docs/spec/proofs.md: every part is preceded by its length. */
export function taggedHash(tag: string, parts: Uint8Array[]): Uint8Array {
  return hash(utf8(`${tag}\0`), ...parts.flatMap((part) => [u64(part.length), part]));
}
