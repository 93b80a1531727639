// What the subnet does and whether it is well, in words.
import { modelParam } from "../../api/params.ts";
import type { Condition } from "../../api/condition.ts";
import type { EpochSummary, Leaderboard, MetagraphRow, Status, Subnet, TrackRow } from "../../api/types.ts";
import { clean, formatDuration, formatPercent, plural, ratio, shorten } from "../../ui/format.ts";
import type { Tone } from "../../ui/layout.tsx";
import { hasLeaderRule, isCompetition } from "../leaderboard/contest.ts";
import { hasStopped, mostScore, trackFault } from "../tracks/health.ts";

/** The longest task type or model name that is quoted in full, per end. */
const NAME_ENDS = 24;

const quote = (text: string) => clean(shorten(text, NAME_ENDS));

/** Completes "5 miners compete to …". */
function work({ task, task_params, external_weights }: Subnet, tracks: number): string {
  if (external_weights) return "serve this subnet’s own protocol";
  const model = modelParam(task_params);
  const withModel = typeof model === "string" ? ` with ${quote(model)}` : "";
  // A track may have a model of its own.
  const using = tracks > 0 ? ` on ${plural(tracks, "track")}` : withModel;
  if (task === "digits") return "recognise handwritten digits";
  if (task === "chat") return `answer chat requests${using}`;
  if (task === "embeddings") return `compute text embeddings${using}`;
  return `answer “${quote(task)}” tasks${using}`;
}

export const aim = (subnet: Subnet, tracks = 0): string => `Miners compete to ${work(subnet, tracks)}`;

export function purpose(
  subnet: Subnet,
  rows: readonly MetagraphRow[] | undefined,
  scoring: Status["scoring"],
  tracks = 0,
): string {
  if (!rows) return aim(subnet, tracks);
  const miners = rows.filter(({ role }) => role === "miner").length;
  const scorers = scoring?.scoring_uids.length;
  const scored = scorers ? `, scored by ${plural(scorers, "validator")}` : "";
  if (miners === 0) return `This subnet pays miners to ${work(subnet, tracks)}, but none has registered yet`;
  return `${plural(miners, "miner")} ${miners === 1 ? "works" : "compete"} to ${work(subnet, tracks)}${scored}`;
}

export function mechanism({ epoch_ms, external_weights }: Subnet, board: Leaderboard): string {
  const test = isCompetition(board)
    ? "run the leading submission and its challengers on the same fresh tasks"
    : external_weights
      ? "agree on a ranking from the weights that their own programs set"
      : "test the miners and agree on a ranking";
  const pay = hasLeaderRule(board)
    ? `${board.track ? "Each track’s" : "The"} leader is paid until a challenger clearly beats it`
    : "Better answers earn a larger share of the rewards";
  return `Every ${formatDuration(epoch_ms)}, validators ${test}. ${pay}, and anyone can check each payout.`;
}

export interface Verdict {
  tone: Tone;
  title: string;
  reason: string;
}

const TROUBLE: Record<Exclude<Condition, "live">, Verdict> = {
  connecting: { tone: "neutral", title: "Unknown", reason: "Waiting for the node." },
  disconnected: { tone: "neutral", title: "Unknown", reason: "The node does not answer." },
  forked: { tone: "bad", title: "Forked", reason: "Validators certified conflicting results." },
  halted: { tone: "bad", title: "Unknown", reason: "This node has halted and no longer follows the subnet." },
  joining: { tone: "neutral", title: "Unknown", reason: "This node is still joining." },
  catching_up: { tone: "warn", title: "Catching up", reason: "This node has not reached the latest epoch." },
  cut_off: { tone: "warn", title: "Unknown", reason: "This node may be behind the subnet." },
  waiting: { tone: "neutral", title: "Not started", reason: "The first epoch has not opened." },
  stalled: {
    tone: "bad",
    title: "Stalled",
    reason: "The open epoch has no quorum, so nobody is being paid.",
  },
};

/** Scores reach the ledger this many epochs after genesis at the latest, with commit-reveal. */
const WARM_UP_EPOCHS = 3;

/** Names the track that is worst off. */
function trackVerdict(tracks: readonly TrackRow[], online: string): Verdict | null {
  const faults = tracks.flatMap((track) => {
    const fault = trackFault(track);
    return fault ? [{ ...fault, name: quote(track.name) }] : [];
  });
  const worst = faults.find(({ tone }) => tone === "bad") ?? faults[0];
  if (!worst) return null;
  const others = faults.length > 1 ? ` ${faults.length} tracks do not work.` : "";
  const reason = `${online}, but track ${worst.name} ${worst.text}.${others}`;
  return { tone: worst.tone, title: `Track ${worst.label}`, reason };
}

export function verdict(
  condition: Condition,
  status: Status,
  epochs: readonly EpochSummary[],
  boards: readonly Leaderboard[],
  tracks: readonly TrackRow[],
): Verdict {
  if (condition !== "live") return TROUBLE[condition];
  if (status.epoch === 0)
    return { tone: "accent", title: "Starting", reason: "The first epoch is under way." };
  const { presence, scoring } = status;
  const online = presence
    ? `${formatPercent(ratio(presence.online_rao, presence.total_rao), 0)} of the stake is online`
    : "Most of the stake signed the last epoch";
  if (scoring && hasStopped(scoring)) {
    const stopped = formatPercent(ratio(scoring.stopped_rao, scoring.total_rao), 0);
    return { tone: "bad", title: "Not scoring", reason: `${online}, but ${stopped} has stopped scoring.` };
  }
  const ofTrack = trackVerdict(tracks, online);
  if (ofTrack?.tone === "bad") return ofTrack;
  if (boards.every((board) => hasLeaderRule(board) && !board.leader))
    return {
      tone: "accent",
      title: "No leader",
      reason: `${online}; miners are paid once one takes the lead.`,
    };
  if (!scoring)
    return { tone: "accent", title: "Waiting", reason: `${online}; there is nothing to score yet.` };
  const miners = boards.flatMap(({ ranking }) => ranking.miners);
  if (!miners.some(({ pay_rao }) => BigInt(pay_rao) > 0n)) {
    return status.epoch <= WARM_UP_EPOCHS
      ? { tone: "accent", title: "Starting", reason: `${online}; rewards begin with the first scores.` }
      : { tone: "warn", title: "Idle", reason: `${online}, but no miner earned anything in the last epoch.` };
  }
  if (ofTrack) return ofTrack;
  const scorings = [scoring, ...tracks.flatMap((track) => (track.share_ppm > 0 && track.scoring) || [])];
  if (!scorings.every(mostScore))
    return {
      tone: "neutral",
      title: "Unknown",
      reason: `${online}; waiting for most of it to publish scores.`,
    };
  if (epochs[0]?.missed)
    return { tone: "warn", title: "Delayed", reason: `${online}, but the last epoch was late.` };
  const scores = formatPercent(Math.min(...scorings.map((one) => ratio(one.scoring_rao, one.total_rao))), 0);
  return {
    tone: "ok",
    title: "Healthy",
    reason: `${online}, ${scores} is scoring, and epochs are being certified.`,
  };
}
