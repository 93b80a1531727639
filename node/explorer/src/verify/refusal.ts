/** The error codes of docs/spec/proofs.md, which all verifiers share. */
export type ProofCode =
  | "size"
  | "json"
  | "schema"
  | "bounds"
  | "hex"
  | "encoding"
  | "checkpoint"
  | "checkpoint_cut"
  | "subnet"
  | "epoch"
  | "prev"
  | "committee"
  | "committee_missing"
  | "certificate_missing"
  | "certificate_epoch"
  | "certificate_cut"
  | "signer"
  | "quorum"
  | "signature"
  | "claim"
  | "row"
  | "hotkey"
  | "merkle";

export type ReceiptCode = "malformed" | "subnet" | "miner" | "request" | "output" | "signature";

/** The rows that a proof places in Merkle trees, in the order in which a backward proof is checked. */
export const LEAF_NAMES = ["header", "era", "epoch", "claim"] as const;
export type LeafName = (typeof LEAF_NAMES)[number];

/** A failed check of a proof or a receipt. */
export class Refusal extends Error {
  constructor(
    readonly code: ProofCode | ReceiptCode,
    message: string,
    /** The leaf of a backward proof whose check failed. */
    readonly leaf?: LeafName,
  ) {
    super(message);
  }
}

/** Throws a refusal unless the condition is true. */
export function check(condition: boolean, code: Refusal["code"], message: string): asserts condition {
  if (!condition) throw new Refusal(code, message);
}
