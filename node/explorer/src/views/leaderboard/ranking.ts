// What the leaderboard says about its figures, and the order of miners under the leader rule.
import type { Leaderboard, Metagraph, MetricValue, ProgressPoint, Ranking } from "../../api/types.ts";
import { formatPercent } from "../../ui/format.ts";
import { formatMetric, isCompetition } from "./contest.ts";

const METRICS_SHOWN = 8;

/** Values are comparable only if all three agree. */
export const metricKey = ({ name, unit, better }: MetricValue): string =>
  JSON.stringify([name, unit, better]);

export const metricLabel = ({ name, better }: MetricValue): string =>
  `${name} ${better === "lower" ? "↓" : "↑"}`;

export const metricText = (metric: MetricValue): string => `${metricLabel(metric)} ${formatMetric(metric)}`;

/** One value of each metric that the rows have, in the order in which they first appear. */
export function metricsOf(rows: readonly { metrics: MetricValue[] }[]): MetricValue[] {
  const all = rows.flatMap(({ metrics }) => metrics);
  return [...new Map(all.map((metric) => [metricKey(metric), metric])).values()].slice(0, METRICS_SHOWN);
}

export const valueOf = ({ metrics }: { metrics: MetricValue[] }, metric: MetricValue) =>
  metrics.find((one) => metricKey(one) === metricKey(metric));

/** The first-ranked miner, or else the one with the best score so far. */
export const topMiner = ({ miners }: Ranking) => miners.find(({ score_ppm }) => score_ppm !== null);

export const formatStake = (ppm: number): string => formatPercent(ppm / 1e6, 0);

/** Which figures are certified, and how much stake reported the others. */
export function provenance({ has_scores, miners, reporting_stake_ppm }: Ranking): string {
  if (!has_scores)
    return "This subnet’s own programs set the weights, so only pay is known. It is certified.";
  const scored = miners.filter(({ score_ppm }) => score_ppm !== null);
  const stake = formatStake(reporting_stake_ppm);
  const lacksStake = 3 * reporting_stake_ppm <= 1e6;
  const tooLittle = `this node needs reports from validators with over a third of the stake, and has them from ${stake}.`;
  if (scored.length === 0) {
    return lacksStake
      ? `Pay is certified. Scores are unknown: ${tooLittle}`
      : `Pay is certified. Validators with ${stake} of the stake report, and have published no scores yet.`;
  }
  const reported = `reported by validators with ${stake} of the stake.`;
  const hasMetrics = metricsOf(scored).length > 0;
  if (scored.every(({ certified }) => certified)) {
    const metrics = lacksStake ? ` Metrics are unknown: ${tooLittle}` : "";
    return `Scores and pay are certified.${hasMetrics ? ` Metrics are ${reported}` : metrics}`;
  }
  const what = `cores${hasMetrics ? " and metrics" : ""} are ${reported}`;
  return scored.some(({ certified }) => certified)
    ? `Pay and the marked scores are certified. Other s${what}`
    : `Pay is certified. S${what}`;
}

/** The indexes of the points that were scored on another task than the point before. */
export function taskChanges(history: readonly ProgressPoint[]): number[] {
  let known = "";
  return history.flatMap(({ task_version }, at) => {
    const before = known;
    known = task_version || known;
    return before && before !== known ? [at] : [];
  });
}

/** The status of the submission whose score a competition lists for a miner. */
export function entryStatus({ leader, challengers, decided, queue }: Leaderboard, uid: number) {
  const isOwn = (row: { uid: number | null }) => row.uid === uid;
  if (leader && isOwn(leader)) return { status: "leading" };
  const trial = challengers.find(isOwn);
  if (trial) return { status: "on_trial", second_trial: trial.second_trial };
  return queue.some(isOwn) ? { status: "queued" } : decided.find(isOwn);
}

/** In a competition a miner has one rank on every page: the leaderboard's, and none before a verdict. */
export function withEntryRanks(metagraph: Metagraph, boards: readonly Leaderboard[]): Metagraph {
  if (!boards.some(isCompetition)) return metagraph;
  const ranks = new Map(boards.flatMap(({ ranking }) => ranking.miners.map(({ uid, rank }) => [uid, rank])));
  return { ...metagraph, rows: metagraph.rows.map((row) => ({ ...row, rank: ranks.get(row.uid) ?? null })) };
}

/** Without tracks, the node ranks miners by incentive, which under the leader rule is not their pay. */
export function leaderFirst(metagraph: Metagraph): Metagraph {
  const leader = metagraph.rows.find(({ uid }) => uid === metagraph.standings?.leader?.uid);
  if (!leader || metagraph.miner_tracks) return metagraph;
  const rows = metagraph.rows.map((row) => {
    if (row === leader) return { ...row, rank: 1 };
    return row.rank !== null && row.rank <= (leader.rank ?? Infinity) ? { ...row, rank: row.rank + 1 } : row;
  });
  return { ...metagraph, rows };
}
