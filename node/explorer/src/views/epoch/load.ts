// Loads as much of an epoch as this node stores.
import { get, toApiError } from "../../api/client.ts";
import type { EpochCut, EpochDetail, Metagraph, NodeInfo, Payouts, Signers } from "../../api/types.ts";
import { validates, withRoles } from "./matrix.ts";

export type EpochRecord =
  | { kind: "complete"; epoch: number; detail: EpochDetail; payouts?: Payouts; signers?: Signers }
  /** Genesis, or an epoch whose results were pruned. */
  | { kind: "cut"; epoch: number; summary: EpochCut }
  | { kind: "missing"; epoch: number };

/** A part that a page can do without. A transient failure still fails the load, which is then retried. */
export async function optional<T>(path: string, signal: AbortSignal): Promise<T | undefined> {
  try {
    return await get<T>(path, signal);
  } catch (error) {
    if (toApiError(error).transient) throw error;
    return undefined;
  }
}

export const hasResult = (epoch: number, node: NodeInfo): boolean => epoch > 0 && epoch >= node.first_epoch;

export async function loadEpoch(epoch: number, node: NodeInfo, signal: AbortSignal): Promise<EpochRecord> {
  if (!hasResult(epoch, node)) {
    const summary = await optional<EpochCut>(`v1/epochs/${epoch}/cut`, signal);
    return summary ? { kind: "cut", epoch, summary } : { kind: "missing", epoch };
  }
  const path = `v1/epochs/${epoch}`;
  const [detail, payouts, signers] = await Promise.all([
    get<EpochDetail>(path, signal),
    optional<Payouts>(`${path}/payouts`, signal),
    optional<Signers>(`${path}/signers`, signal),
  ]);
  const unclear = detail.rows.some((row) => !validates(row) && row.incentive === 0);
  const metagraph = unclear ? await optional<Metagraph>("v1/metagraph", signal) : undefined;
  return { kind: "complete", epoch, detail: withRoles(detail, metagraph?.rows ?? []), payouts, signers };
}
