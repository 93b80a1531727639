// Figures and terms of the leader rule (docs/spec/competitions.md).
import type {
  ChallengerRow,
  EntryScores,
  Leaderboard,
  LeaderRow,
  PayoutOutcome,
  Rao,
  Standings,
  Subnet,
  VerdictRow,
} from "../../api/types.ts";
import { formatDuration, plural } from "../../ui/format.ts";
import type { Tone } from "../../ui/layout.tsx";

export const hasLeaderRule = ({ mode }: Leaderboard): boolean => mode !== "proportional";
export const isCompetition = ({ mode }: Leaderboard): boolean => mode === "submissions";

/** Whether the ledger's leads and margins are in score and uncapped, rather than in weight. */
export const comparesScores = (board: Leaderboard): boolean => isCompetition(board) && board.rules >= 3;

/** Whether trials run until the validators are sure. `hold` is then only their limit. */
export const hasOpenTrials = (board: Leaderboard): boolean => isCompetition(board) && board.rules >= 4;

/** Whether all waiting entries play together, and the best wins. */
export const hasHeats = (board: Leaderboard): boolean => isCompetition(board) && board.rules >= 6;

/** A competition has no live miners, so only a node that runs the leader answers tasks. */
export const answersTasks = (board: Leaderboard): boolean => !isCompetition(board) || board.hosts_leader;

/** How a trial excludes luck. */
export const luckNote = ({ rules }: Leaderboard): string =>
  rules > 3
    ? "A trial ends once validators are sure."
    : "A lead under 25% must be confirmed by a second trial.";

export const WITHHELD =
  "Metrics are withheld if a miner often left tasks unanswered or unmeasured, because they would flatter it.";
export const INCENTIVE_IS_NOT_PAY = "Incentive is Yuma’s value; the leader rule decides who is paid.";

/** The pay that a board's leaders share. */
export const poolOf = ({ track }: Leaderboard): string => (track ? "the track’s pay" : "the miners’ pay");

/** Completes "a first leader must score …". */
export const qualifyingScore = ({ track }: Leaderboard): string =>
  track?.least_score_ppm ? `at least ${track.least_score_ppm / 1e6}` : "above 0";

/** The uid whose incentive is burned, if there is one. */
export const burnUid = (board?: Leaderboard): number | null => board?.payout?.burn_uid ?? null;

/** A sentence about it, after a space. */
export const burnNote = (board: Leaderboard): string =>
  burnUid(board) === null ? "" : ` Uid ${burnUid(board)} is the burn uid: its incentive is burned.`;

/** Millionths as an exact percentage: "2%", "0.25%". */
export const formatPpm = (ppm: number): string => `${ppm / 10_000}%`;

/** The lead over a score of 0. */
const INFINITE_LEAD = 2 ** 31 - 1;

/** A lead in millionths as a signed percentage: "+3.14%". */
export function formatLead(ppm: number): string {
  if (ppm === INFINITE_LEAD) return "+∞";
  return ppm === 0 ? "0%" : `${ppm < 0 ? "−" : "+"}${(Math.abs(ppm) / 10_000).toFixed(2)}%`;
}

export const capAt = (margin: number): number => Math.max(250_000, 2 * margin);

/** The limit of the ledger's leads, or null if they have none. */
export const leadCap = (board: Leaderboard): number | null =>
  comparesScores(board) ? null : capAt(board.payout?.margin_ppm ?? 0);

/** A lead of the ledger, which is only a bound if it is at a cap: "+25.00% or more". */
export function formatCappedLead(ppm: number, cap: number | null): string {
  const isCapped = cap !== null && [cap, 1_000_000].includes(Math.abs(ppm));
  return formatLead(ppm) + (isCapped ? ` or ${ppm > 0 ? "more" : "less"}` : "");
}

export interface Compared {
  lead_ppm: number;
  scores?: EntryScores | null;
}

/** The uncapped lead in score if it is known, and otherwise the ledger's lead. */
export function formatTrueLead({ lead_ppm, scores }: Compared, cap: number | null): string {
  if (!scores) return formatCappedLead(lead_ppm, cap);
  return formatLead(scores.lead_ppm ?? (scores.score_ppm > 0 ? INFINITE_LEAD : 0));
}

export const formatScore = (ppm: number): string => (ppm / 1e6).toFixed(4);

/** The margin can lift the score to beat above 1, which no score reaches. */
export const formatTarget = (ppm: number): string => formatScore(Math.min(ppm, 1e6));

/** What a score to beat of 1 or more means. In open trials, the margin shrinks near a perfect score. */
export function targetNote(ppm: number | null, board: Leaderboard): string | undefined {
  if (ppm === null || ppm < 1e6) return undefined;
  const hasRoom = hasOpenTrials(board) && (board.score_to_beat?.leader_score_ppm ?? 1e6) < 1e6;
  return hasRoom ? "This near 1, less is enough" : "It cannot be beaten";
}

/** The margin, which applies to weights, as a lead in score. Both are millionths. */
export const scoreMargin = (margin: number, power: number): number =>
  ((1 + margin / 1e6) ** (1 / power) - 1) * 1e6;

/** The lead that a challenger needs: in score for a submission, and in weight for a live miner. */
export function formatMargin(board: Leaderboard): string {
  const { task, margin_ppm } = board;
  if (!task || comparesScores(board)) return formatPpm(margin_ppm);
  return formatPpm(100 * Math.round(scoreMargin(margin_ppm, task.score_power) / 100));
}

/** What an entry must do to win. It completes "it must …". */
export const goalOf = (board: Leaderboard): string =>
  (board.leader
    ? `score more than ${formatMargin(board)} above the leader on the same tasks`
    : `score ${qualifyingScore(board)}`) + (hasHeats(board) ? ", and be the best of its heat" : "");

/** At least four significant digits, and the unit. */
export function formatMetric({ value, unit }: { value: number; unit: string }): string {
  const isWhole = value === 0 || (Math.abs(value) >= 1_000 && Math.abs(value) < 1e9);
  return `${isWhole ? value.toFixed(0) : value.toPrecision(4)} ${unit}`.trimEnd();
}

/** The leader after an epoch, if the ledger still lists it. */
export const leaderIn = ({ leader, former_leaders }: Leaderboard, epoch: number) =>
  [leader, ...former_leaders].find((row) => row && row.since <= epoch && epoch < (row.until ?? Infinity));

/** The epoch in which a winner's lead ended, if it has, and the ledger still lists it. */
export const leadEnd = ({ commitment, decided_at }: VerdictRow, { former_leaders }: Leaderboard) =>
  former_leaders.find((row) => row.commitment === commitment && row.since === decided_at)?.until;

/** The texts below an epoch's leader and challenger. Without `epoch`, no scores are added from `board`. */
export function standingsHints(
  { leader, challenger, margin_ppm }: Standings,
  board: Leaderboard,
  epoch = -1,
): string[] {
  if (!leader) return ["The miners’ pay is burned"];
  // An epoch from before a revision to rules 3 has the larger margin in weight.
  const isInScore =
    comparesScores(board) && margin_ppm * (board.task?.score_power ?? 1) <= (board.payout?.margin_ppm ?? 0);
  const cap = isInScore ? null : capAt(margin_ppm);
  const reign = leaderIn(board, epoch);
  const scores = reign?.lead_ppm === leader.lead_ppm ? reign.scores : null;
  const won = leader.lead_ppm === 0 ? "" : `; won by ${formatTrueLead({ ...leader, scores }, cap)}`;
  const trial = board.challengers.find(
    (row) => epoch === board.epoch && row.uid === challenger?.uid && row.scores,
  );
  const margin = trial ? formatMargin(board) : formatPpm(margin_ppm);
  return [
    `For ${plural(leader.epochs, "epoch")}${won}`,
    challenger && (challenger.epochs > 0 || challenger.lead_ppm !== 0)
      ? `Lead ${formatTrueLead(trial ?? challenger, cap)}; needs over ${margin}`
      : `Needs over ${margin}`,
  ];
}

const OWNER_SHARE = 11_796 / 65_535;
const DAY_MS = 86_400_000;

/** An epoch's pay in rao, scaled to 24 hours. */
export const perDay = (rao: number, epochMs: number): bigint => BigInt(Math.round((rao * DAY_MS) / epochMs));

/** The leader's pay in 24 hours. Miners get half of what the owner leaves (docs/spec/ledger.md). */
export function rewardPerDay(
  { payout, leader, track }: Leaderboard,
  { owner, epoch_ms }: Subnet,
  budget: Rao,
): bigint {
  const share = leader?.share_ppm ?? payout?.shares_ppm[0] ?? 0;
  const miners = (Number(budget) * (owner ? 1 - OWNER_SHARE : 1)) / 2;
  const pay =
    miners * (1 - (payout?.burn_ppm ?? 0) / 1e6) * (share / 1e6) * ((track?.share_ppm ?? 1e6) / 1e6);
  return perDay(pay, epoch_ms);
}

/** A planned period as a time. Past epochs may have been held up, so they have no such time: "24 min (12 epochs)". */
export const formatEpochs = (epochs: number, epochMs: number): string =>
  `${formatDuration(epochs * epochMs)} (${plural(epochs, "epoch")})`;

export const burnedPay = (outcome: PayoutOutcome): bigint => BigInt(outcome.burned_pay_rao ?? 0);

/** The part of an epoch's emission that reached an account. */
export const paidOut = (epoch: PayoutOutcome & { emitted_rao: Rao }): bigint =>
  BigInt(epoch.emitted_rao) - burnedPay(epoch);

export interface Label {
  text: string;
  tone: Tone;
}

export const LEADER: Label = { text: "leader", tone: "ok" };
export const CHALLENGER: Label = { text: "challenger", tone: "accent" };

/** A participant's current part in the contest, if it has one. */
export function placeOf(board: Leaderboard, uid: number): Label | undefined {
  const isOwn = (row: { uid: number | null }) => row.uid === uid;
  if (burnUid(board) === uid) return { text: "burn uid", tone: "warn" };
  if (board.leader?.uid === uid) return LEADER;
  const challenger = board.challengers.find(isOwn);
  if (challenger && isCompetition(board)) return { ...CHALLENGER, text: "on trial" };
  if (board.queue.some(isOwn)) return { text: "queued", tone: "neutral" };
  const isPaidFormer = board.former_leaders.some((row) => isOwn(row) && row.share_ppm > 0);
  if (isPaidFormer && !challenger?.epochs) return { text: "former leader", tone: "neutral" };
  return challenger && CHALLENGER;
}

/** The hotkey and display name of a participant that is on the leaderboard. */
export function identityOf(board: Leaderboard, uid: number) {
  const rows = [board.leader, ...board.challengers, ...board.queue, ...board.decided];
  return rows.find((row) => row?.uid === uid) ?? null;
}

const NO_RESULT: Label = { text: "no result yet", tone: "neutral" };

/** A winner's certified mean score must lead by over half of the margin, whatever its lead in weight. */
function lacksScore({ scores }: Compared, { task, margin_ppm }: Leaderboard): boolean {
  if (!task || !scores?.certified || scores.lead_ppm === null) return false;
  return 2 * task.score_power * scores.lead_ppm <= margin_ppm;
}

/** Where a challenger stands if nothing changes. */
export function outlook(row: ChallengerRow, board: Leaderboard): Label {
  if (row.estimate?.outlook === "outranked") return { text: "behind a rival", tone: "warn" };
  if (row.epochs === 0 && isCompetition(board)) return NO_RESULT;
  if (row.scores && row.scores.score_ppm < (board.track?.least_score_ppm ?? 0))
    return { text: "below the least score", tone: "bad" };
  if (!board.leader && row.scores?.score_ppm) return { text: "qualifying", tone: "ok" };
  // A live miner with a streak is ahead, although its lead is 0 without a leader.
  const isAhead = isCompetition(board) ? row.lead_ppm > board.margin_ppm : row.epochs > 0;
  if (isAhead && !comparesScores(board) && lacksScore(row, board))
    return { text: "mean score too low", tone: "warn" };
  if (isAhead) return { text: board.leader ? "above the margin" : "qualifying", tone: "ok" };
  if (!board.leader) return isCompetition(board) ? { text: "scores 0", tone: "bad" } : NO_RESULT;
  if (row.lead_ppm < 0) return { text: "behind the leader", tone: "bad" };
  if (row.lead_ppm > board.margin_ppm) return NO_RESULT;
  return { text: "within the margin", tone: "warn" };
}

const LIMITS = [50_000, 100_000, 250_000, 500_000];

/** The end of a symmetric scale that holds every lead and twice the margin, in millionths. */
export function scaleLimit(leads: readonly number[], margin: number): number {
  const needed = Math.max(2 * margin, ...leads.map(Math.abs));
  return LIMITS.find((limit) => limit >= needed) ?? 1_000_000;
}

export interface Period {
  /** Null while nobody led. */
  leader: LeaderRow | null;
  epochs: number;
}

/** The leads and the gaps between them, oldest first and up to the last epoch. */
export function periods({ leader, former_leaders, epoch }: Leaderboard): Period[] {
  const leads = [...former_leaders.toReversed(), ...(leader ? [leader] : [])];
  return leads.flatMap((row, at) => {
    const gap = (leads[at + 1]?.since ?? epoch + 1) - (row.since + row.epochs);
    return [{ leader: row, epochs: row.epochs }, ...(gap > 0 ? [{ leader: null, epochs: gap }] : [])];
  });
}
