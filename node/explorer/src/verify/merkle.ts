import { hash, u64 } from "./bytes.ts";
import type { MerklePath } from "./messages.ts";

const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);
const ROOT = Uint8Array.of(2);

export interface MerkleStep {
  side: "left" | "right";
  sibling: Uint8Array;
}

export interface MerkleTrace {
  leaf: Uint8Array;
  steps: MerkleStep[];
  root: Uint8Array;
}

/** Hashes a leaf up to its root. Null if the path has too few or too many siblings. */
export function followPath(row: Uint8Array, { index, count, siblings }: MerklePath): MerkleTrace | null {
  const leaf = hash(LEAF, row);
  const steps: MerkleStep[] = [];
  let top = leaf;
  for (let at = index, width = count; width > 1n; at /= 2n, width = (width + 1n) / 2n) {
    const isEven = at % 2n === 0n;
    if (isEven && at + 1n === width) continue;
    const sibling = siblings[steps.length];
    if (!sibling) return null;
    top = isEven ? hash(NODE, top, sibling) : hash(NODE, sibling, top);
    steps.push({ side: isEven ? "right" : "left", sibling });
  }
  return steps.length === siblings.length ? { leaf, steps, root: hash(ROOT, u64(count), top) } : null;
}
