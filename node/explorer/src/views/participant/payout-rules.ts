// A miner's pay and prospects under `[payout]` (docs/spec/competitions.md).
import type { Leaderboard, Standings } from "../../api/types.ts";
import { formatPercent, plural } from "../../ui/format.ts";
import { formatShare } from "../epoch/matrix.ts";
import {
  comparesScores,
  formatMargin,
  formatPpm,
  formatTrueLead,
  hasOpenTrials,
  isCompetition,
  leadCap,
  luckNote,
  qualifyingScore,
} from "../leaderboard/contest.ts";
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

function defend(board: Leaderboard, advice: string): Finding {
  const rival = board.challengers.find(({ epochs }) => epochs > 0);
  const duration = hasOpenTrials(board) ? "until validators are sure of it" : `for ${holdOf(board)}`;
  const threat = rival
    ? ` Uid ${rival.uid} has a lead of ${formatTrueLead(rival, leadCap(board))} after ${plural(rival.epochs, "epoch")}.`
    : "";
  return {
    title: "Keep the lead",
    text: `A challenger needs over ${formatMargin(board)} more ${isCompetition(board) ? "score" : "weight"} ${duration}.${threat} ${advice}`,
    urgent: rival !== undefined && rival.lead_ppm > board.margin_ppm,
  };
}

/** What a live miner must do to take or keep the lead. Without `scorePower`, no score is estimated. */
export function streakAdvice(
  { result, detail }: Standing,
  board: Leaderboard,
  scorePower: number | null,
): Finding {
  if (board.leader?.uid === result.uid) return defend(board, "An outage of that length loses the lead too.");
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
  if (!isRun || consensus > 0) return undefined;
  return {
    title: "Find out why it scores 0",
    text: "The validators’ reports below say whether it did not arrive, failed or exceeded a limit.",
    urgent: true,
  };
}

export interface Entry {
  status: Finding;
  advice: Finding;
}

const RESUBMIT = "“ganglion submit PATH” puts it at the back of the queue.";

function pendingEntry(board: Leaderboard, uid: number): Entry | undefined {
  const queued = board.queue.find((row) => row.uid === uid);
  if (queued) {
    return {
      status: {
        title: `Its submission is in place ${queued.place} of the queue`,
        text: "Validators run only the leader and the submissions on trial.",
      },
      advice: {
        title: "Make sure that validators have the submission",
        text: `Keep the miner’s node running until they hold all of it; one that lacks it scores it 0. The trial starts within ${plural(queued.longest_wait, "epoch")} if every epoch counts and the leader stays.`,
      },
    };
  }
  const trial = board.challengers.find((row) => row.uid === uid);
  if (!trial) return undefined;
  const lead =
    board.leader && trial.epochs > 0 ? `, with a lead of ${formatTrueLead(trial, leadCap(board))}` : "";
  const goal = board.leader
    ? `its lead in score exceeds ${formatMargin(board)}`
    : `it scores ${qualifyingScore(board)}`;
  const confirmation =
    board.leader && comparesScores(board) && !trial.second_trial ? ` ${luckNote(board)}` : "";
  return {
    status: {
      title: `Its submission is on ${trial.second_trial ? "its second " : ""}trial`,
      text: `It has ${trial.epochs} of ${hasOpenTrials(board) ? "at most " : ""}${plural(trial.hold, "counted epoch")}${lead}.`,
    },
    advice: {
      title: "Wait for the verdict",
      text: `It wins if ${goal}.${confirmation} A submission on trial cannot be replaced.`,
    },
  };
}

/** The state of a miner's submission, and its next step. */
export function entryOf(board: Leaderboard, uid: number): Entry {
  const pending = pendingEntry(board, uid);
  if (pending) return pending;
  const verdict = board.decided.find((row) => row.uid === uid);
  if (!verdict) {
    return {
      status: { title: "It has no submission", text: "Miners of a competition answer no tasks." },
      advice: {
        title: "Enter the competition",
        text: "Run “ganglion submit PATH” with a file or a directory.",
      },
    };
  }
  const won = `It won its trial in epoch ${verdict.decided_at}`;
  if (verdict.status === "leading") {
    return {
      status: { title: "Its submission leads", text: `${won}.` },
      advice: defend(board, "To keep the lead meanwhile, enter a better submission with a second hotkey."),
    };
  }
  const status =
    verdict.status === "lost"
      ? {
          title: `Its submission lost in epoch ${verdict.decided_at}`,
          text: `Its lead was ${formatTrueLead(verdict, leadCap(board))} after ${plural(verdict.epochs, "counted epoch")}.`,
        }
      : { title: "Its submission was replaced", text: `${won}, and no longer leads.` };
  const goal = board.leader
    ? `beat the leader by more than ${formatMargin(board)}`
    : `score ${qualifyingScore(board)}`;
  return { status, advice: { title: "Submit a better one", text: `It must ${goal}. ${RESUBMIT}` } };
}
