// A miner's pay and prospects under `[payout]` (docs/spec/competitions.md).
import type { Leaderboard, Standings } from "../../api/types.ts";
import { formatPercent, plural } from "../../ui/format.ts";
import { formatShare } from "../epoch/matrix.ts";
import { formatMargin, formatPpm, formatTrueLead, leadCap } from "../leaderboard/contest.ts";
import { units, type Finding } from "./finding.ts";
import type { Standing } from "./load.ts";

/** Uses only the epoch's result, because the rule may have been revised since. */
export function paidByLeaderRule({ result, trackUids }: Standing, { leader }: Standings): Finding {
  const whose = trackUids ? "track’s" : "miners’";
  const isPaid = BigInt(result.paid_rao) > 0n;
  const title = isPaid ? `It earned ${units(result.paid_rao)}` : "It earned nothing";
  if (!leader)
    return { title, text: `There was no leader, so the ${whose} part of the emission was burned.` };
  if (leader.uid !== result.uid) {
    const unpaid =
      result.incentive > 0 ? `, so its incentive of ${formatShare(result.incentive)} is not paid` : "";
    const text = isPaid
      ? `The leader is uid ${leader.uid}. This miner is paid as a former leader, or by incentive from what the leaders’ shares leave.`
      : `The ${whose} pay goes to the leader, uid ${leader.uid}${unpaid}.`;
    return { title, text };
  }
  if (result.consensus === 0 && !isPaid)
    return {
      title,
      text: "It leads, but its share was burned because its consensus weight is 0.",
      urgent: true,
    };
  const pay = isPaid
    ? "The leader’s share does not depend on its incentive."
    : `Nothing was left after the burn, ${trackUids ? "its track’s share was burned, " : ""}or nothing was emitted.`;
  return { title, text: `It has led for ${plural(leader.epochs, "epoch")}. ${pay}` };
}

const holdOf = (board: Leaderboard) => plural(board.payout?.hold ?? 0, "counted epoch");

function defend(board: Leaderboard): Finding {
  const rival = board.challengers.find(({ epochs }) => epochs > 0);
  const threat = rival
    ? ` Uid ${rival.uid} has a lead of ${formatTrueLead(rival, leadCap(board))} after ${plural(rival.epochs, "epoch")}.`
    : "";
  return {
    title: "Keep the lead",
    text: `A challenger needs over ${formatMargin(board)} more weight for ${holdOf(board)}.${threat} An outage of that length loses the lead too.`,
    urgent: rival !== undefined && rival.lead_ppm > board.margin_ppm,
  };
}

/** What a live miner must do to take or keep the lead. Without `scorePower`, no score is estimated. */
export function streakAdvice(
  { result, detail }: Standing,
  board: Leaderboard,
  scorePower: number | null,
): Finding {
  if (board.leader?.uid === result.uid) return defend(board);
  const streak = board.challengers.find(({ uid, epochs }) => uid === result.uid && epochs > 0);
  const [margin, hold] = [formatPpm(board.margin_ppm), holdOf(board)];
  if (streak) {
    const reset = board.leader ? `with a lead of ${margin} or less` : "without weight";
    return {
      title: `Stay ahead for ${plural(Math.max(1, streak.hold - streak.epochs), "more epoch")}`,
      text: `Its streak is ${streak.epochs} of ${hold}. One epoch ${reset} returns it to 0.`,
    };
  }
  if (!board.leader)
    return { title: "Become the first leader", text: `That takes a consensus weight for ${hold} in a row.` };
  const theirs = detail.rows.find(({ uid }) => uid === board.leader?.uid)?.consensus ?? 0;
  const gain = ((theirs * (1 + board.margin_ppm / 1e6)) / result.consensus) ** (1 / (scorePower ?? 1)) - 1;
  const isKnown = scorePower !== null && Number.isFinite(gain) && gain > 0;
  return {
    title: isKnown ? `Score about ${formatPercent(Math.max(0.001, gain), 1)} higher` : "Beat the leader",
    text: `Its consensus weight must exceed the leader’s ${formatShare(theirs)} by more than ${margin}, for ${hold} in a row.`,
  };
}

/** For a submission that validators run, and that most of the stake gives no weight. */
export function zeroScore({ result: { uid, consensus } }: Standing, board: Leaderboard): Finding | undefined {
  const isRun =
    board.leader?.uid === uid || board.challengers.some((row) => row.uid === uid && row.epochs > 0);
  // Weights can lapse during a crowded heat's long round, while the certified score stays.
  const score = board.ranking.miners.find((row) => row.uid === uid)?.score_ppm;
  if (!isRun || consensus > 0 || (board.heat?.awaits_round && score)) return undefined;
  return {
    title: "Find out why it scores 0",
    text: "The validators’ reports below say whether it did not arrive, failed or exceeded a limit.",
    urgent: true,
  };
}
