/** The result of a successful verification. */

import type { Outcome } from "../api/types.ts";
import type { MerkleTrace } from "./merkle.ts";
import type { Cut, RowFigures, RowOwner } from "./messages.ts";
import type { LeafName } from "./refusal.ts";

/** A certificate that has passed. Stake is in rao. */
export interface Tally {
  epoch: bigint;
  signers: number;
  members: number;
  signed: bigint;
  total: bigint;
}

export interface ProvenPayout extends RowOwner {
  epoch: bigint;
  time: bigint;
  figures: RowFigures | null;
  /** The burned pay, standings and tracks of that epoch, if the proof has them. */
  payout: Outcome | null;
}

export interface ProvenEraPay {
  era: { first: bigint; last: bigint };
  coldkey: Uint8Array;
  /** In rao, except `share`: the sum of its shares of each epoch's miners' pay, in units of 2^-50. */
  pay: { mining: bigint; validating: bigint; delegators: bigint; share: bigint };
}

export type Proven = (ProvenPayout | ProvenEraPay) & {
  /** The last cut of a forward proof, or the checkpoint's cut of a backward one. */
  cut: Cut;
  paths: Partial<Record<LeafName, MerkleTrace>>;
  tallies: Tally[];
};
