// A participant's recent share of rewards, for tables of participants.
import { useApi } from "../api/resource.ts";
import type { MetagraphRow, RecentHistory } from "../api/types.ts";
import { formatFraction } from "./format.ts";
import { Sparkline } from "./graphics.tsx";

export const TREND_EPOCHS = 24;

/** The recent history of the given participants, in one request. */
export function useTrends(rows: readonly MetagraphRow[]): RecentHistory | undefined {
  const uids = rows.map(({ uid }) => uid).sort((a, b) => a - b);
  const path = uids.length > 0 ? `v1/history?uids=${uids.join(",")}&epochs=${TREND_EPOCHS}` : null;
  return useApi<RecentHistory>(path, { keep: true }).data;
}

/** Dividends for a validator, incentive for a miner. */
export const rewardOf = (row: MetagraphRow) => (row.role === "validator" ? "dividends" : "incentive");

export function Trend({ row, history }: { row: MetagraphRow; history: RecentHistory | undefined }) {
  const reward = rewardOf(row);
  const values = history?.rows.find(({ uid }) => uid === row.uid)?.[reward] ?? [];
  const known = values.filter((value) => value !== null);
  if (known.length === 0) return <span class="sparkline" />;
  const [first, last] = [known[0], known.at(-1)].map((value) => formatFraction(value ?? 0));
  const label = `${reward} from ${first} to ${last} over the last ${known.length} epochs`;
  return <Sparkline values={values} label={label} color={reward === "dividends" ? 2 : 1} />;
}
