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

/** A failed check of a proof or a receipt. */
export class Refusal extends Error {
  constructor(
    readonly code: ProofCode | ReceiptCode,
    message: string,
  ) {
    super(message);
  }
}

/** Throws a refusal unless the condition is true. */
export function check(condition: boolean, code: Refusal["code"], message: string): asserts condition {
  if (!condition) throw new Refusal(code, message);
}
