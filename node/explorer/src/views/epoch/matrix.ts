/** The weight matrix of an epoch, as Yuma Consensus reads it (docs/spec/yuma.md). */

import type { EpochDetail, MetagraphRow, ResultRow, WeightsRow } from "../../api/types.ts";
import { FULL, formatFraction } from "../../ui/format.ts";

/** One row of the matrix. */
export interface Validator {
  result: ResultRow;
  /** Its part of the stake that counted, from 0 to 1; 0 if it was inactive or had no permit. */
  influence: number;
  /** Its normalised weights by uid, out of 65535. */
  shares: ReadonlyMap<number, number>;
}

export interface Matrix {
  /** Largest stake first. */
  validators: Validator[];
  /** Miners, and validators that received weight, by uid. */
  targets: ResultRow[];
}

/** Normalises a weight vector with the ledger's rounding, so that a share can equal the consensus. */
export function normalise(weights: WeightsRow["weights"]): Map<number, number> {
  const sum = weights.reduce((total, [, weight = 0]) => total + weight, 0);
  const shares = new Map<number, number>();
  if (sum === 0) return shares;
  for (const [uid = 0, weight = 0] of weights) {
    // Both products stay below 2^48, so they are exact.
    const fixed = Math.floor((weight * 2 ** 32) / sum);
    shares.set(uid, Math.floor((fixed * FULL) / 2 ** 32));
  }
  return shares;
}

/** Only validators have stake, a permit or dividends. */
function staked(row: ResultRow): boolean {
  return row.stake_weight > 0 || row.validator_permit || row.dividends > 0;
}

/** A result row has no role. `withRoles` adds it for validators without stake, which look like idle miners. */
export function validates(row: ResultRow & { role?: string }): boolean {
  return staked(row) || row.role === "validator";
}

export function withRoles(detail: EpochDetail, participants: readonly MetagraphRow[]): EpochDetail {
  const roles = new Map(participants.map(({ hotkey, role }) => [hotkey, role]));
  return { ...detail, rows: detail.rows.map((row) => ({ ...row, role: roles.get(row.hotkey) })) };
}

/** The row holds the permit for the next epoch; trust above 0 proves a permit in this one. */
function countedStake(row: ResultRow): number {
  return row.active && (row.validator_permit || row.validator_trust > 0) ? row.stake_weight : 0;
}

export function buildMatrix(epoch: Pick<EpochDetail, "rows" | "weights">): Matrix {
  const vectors = new Map(epoch.weights.map((row) => [row.uid, row.weights]));
  const results = epoch.rows.filter(staked);
  const stake = results.reduce((total, row) => total + countedStake(row), 0);
  const validators = results
    .map((result) => ({
      result,
      influence: stake === 0 ? 0 : countedStake(result) / stake,
      shares: normalise(vectors.get(result.uid) ?? []),
    }))
    .sort((a, b) => b.result.stake_weight - a.result.stake_weight || a.result.uid - b.result.uid);
  const weighted = (row: ResultRow) => validators.some((one) => shareOf(one, row) > 0);
  return { validators, targets: epoch.rows.filter((row) => !validates(row) || weighted(row)) };
}

export function shareOf(validator: Validator, target: ResultRow): number {
  return validator.shares.get(target.uid) ?? 0;
}

/** The part of a share above the target's consensus, which does not count. */
export function clippedPart(validator: Validator, target: ResultRow): number {
  return Math.max(0, shareOf(validator, target) - target.consensus);
}

/** Whether this validator's share is the stake-weighted median for the target. */
export function setsConsensus(validator: Validator, target: ResultRow): boolean {
  return validator.influence > 0 && target.consensus > 0 && shareOf(validator, target) === target.consensus;
}

export function influenceOf(validators: readonly Validator[]): number {
  return validators.reduce((total, one) => total + one.influence, 0);
}

/** Shares in a large subnet are small, and need a third decimal to differ. */
export const shareDecimals = (share: number): number => (share < FULL / 200 ? 3 : 2);

export const formatShare = (share: number): string => formatFraction(share, shareDecimals(share));

/** What consensus did with one weight, in a few words. */
export function verdict(validator: Validator, target: ResultRow): string {
  if (validator.influence === 0) return validator.result.active ? "Not counted" : "Inactive";
  if (shareOf(validator, target) === 0) return "No weight";
  if (clippedPart(validator, target) > 0) return "Clipped";
  return setsConsensus(validator, target) ? "Sets the consensus" : "Below consensus";
}

/** Validators whose weights counted, but are too old for the node to find. It omits an empty list. */
export const unknownWeights = (detail: EpochDetail): number[] => detail.weights_unknown ?? [];

export const hasAllWeights = (detail: EpochDetail): boolean =>
  detail.items_kept && unknownWeights(detail).length === 0;
