// A contestant's three questions: am I better, when will I know, and what do I do next?
import type { ChallengerRow, Leaderboard, QueueRow, Subnet, VerdictRow } from "../../api/types.ts";
import { plural } from "../../ui/format.ts";
import { rivalOf, submitCommand, testCommand } from "../join/steps.ts";
import type { OfSubnet } from "../join/text.ts";
import {
  formatEpochs,
  formatTrueLead,
  goalOf,
  hasHeats,
  leadCap,
  leadEnd,
  luckNote,
  comparesScores,
  outlook,
} from "../leaderboard/contest.ts";
import type { Finding } from "./finding.ts";

/** The texts are sentences in which backticks mark commands. */
export interface Entry {
  standing: Finding;
  timing: Finding;
  next: Finding;
}

type TimedSubnet = Pick<Subnet, "subnet" | "epoch_ms">;

function testAndSubmit(board: Leaderboard, subnet: OfSubnet): string {
  const test = testCommand(subnet, board, "PATH", rivalOf(board, []));
  return `\`${test}\`, then run \`${submitCommand(subnet, board, "PATH")}\``;
}

const improve = ({ verdict }: VerdictRow, board: Leaderboard, subnet: OfSubnet): Finding => ({
  title: "Submit a better entry",
  text: `${verdict?.next ? `${verdict.next} ` : ""}The new entry must ${goalOf(board)}. Test it with ${testAndSubmit(board, subnet)}.`,
});

const KEEP_RUNNING: Finding = {
  title: "Keep your node running",
  text: "Validators fetch the entry from your node once its heat has formed, and one that lacks it scores it 0.",
};

function queued(row: QueueRow, board: Leaderboard, epochMs: number): Entry {
  return {
    standing: { title: "Not tested yet", text: `To win, it must ${goalOf(board)}.` },
    timing: {
      title: hasHeats(board) ? "It waits for the next heat" : `It is number ${row.place} in the queue`,
      text: row.estimate?.text ?? `Its trial starts within ${formatEpochs(row.longest_wait, epochMs)}.`,
    },
    next: hasHeats(board)
      ? KEEP_RUNNING
      : {
          title: "Make sure that validators have it",
          text: "Keep your node running until they hold all of the entry, because one that lacks it scores it 0. Submitting again moves you to the back of the queue.",
        },
  };
}

/** The node's outlook also weighs the noise, which a bare lead does not. */
const OUTLOOKS = new Map([
  ["ahead", "Yes, so far"],
  ["close", "Too close to call"],
  ["behind", "Not so far"],
  ["outranked", "Yes, but a rival is better"],
]);

function headline(row: ChallengerRow, label: string): string {
  if (row.epochs === 0) return "No result yet";
  const expected = row.estimate?.outlook ?? "";
  // An exact copy of the leader is level in every round, so chance cannot help it.
  if (expected === "close" && row.lead_ppm === 0) return "Not so far: it is level";
  return OUTLOOKS.get(expected) ?? `So far: ${label}`;
}

function onTrial(row: ChallengerRow, board: Leaderboard): Entry {
  const { text: label, tone } = outlook(row, board);
  const lead = board.leader && row.epochs > 0 ? `Its lead is ${formatTrueLead(row, leadCap(board))}. ` : "";
  const luck = board.leader && comparesScores(board) && !row.second_trial ? ` ${luckNote(board)}` : "";
  return {
    standing: {
      title: headline(row, label),
      text: `${lead}To win, it must ${goalOf(board)}.`,
      urgent: tone === "bad",
    },
    timing: {
      title: hasHeats(board)
        ? "It is in the running heat"
        : `It is on ${row.second_trial ? "its second " : ""}trial`,
      text: row.estimate?.text ?? `This node gives no estimate.${luck}`,
    },
    next:
      board.heat?.rounds === 0
        ? KEEP_RUNNING
        : {
            title: "Wait for the verdict",
            text: "An entry on trial cannot be replaced. Your `ganglion join` prints the verdict, and so does this page.",
          },
  };
}

function decided(row: VerdictRow, board: Leaderboard, subnet: OfSubnet): Entry {
  const lead = formatTrueLead(row, leadCap(board));
  const age = board.epoch - row.decided_at;
  const when = age > 0 ? `${plural(age, "epoch")} ago` : "just now";
  const timing = {
    title: "It is decided",
    text: `It ${row.status === "lost" ? "lost" : "won"} ${when}, in epoch ${row.decided_at}.`,
  };
  if (row.status === "lost") {
    const figures = board.leader ? `Its lead was ${lead} when its trial ended.` : "It did not win its trial.";
    const title = row.verdict?.reason === "cut" ? "No: it was cut" : "No: it lost";
    const text = row.verdict?.reason ? row.verdict.text : figures;
    return { standing: { title, text }, timing, next: improve(row, board, subnet) };
  }
  if (row.status !== "leading") {
    const end = leadEnd(row, board);
    const ended = end ? `ended in epoch ${end}` : "has ended";
    const standing = {
      title: "No longer",
      text: row.verdict?.text ?? `It won its trial, but its lead ${ended}.`,
    };
    return { standing, timing, next: improve(row, board, subnet) };
  }
  const rival = board.challengers.find(({ epochs }) => epochs > 0);
  const threat = rival
    ? `Uid ${rival.uid} is on trial with a lead of ${formatTrueLead(rival, leadCap(board))}. `
    : "";
  return {
    standing: {
      title: "Yes: it leads",
      text: `${row.verdict?.text ?? ""} A challenger must ${goalOf(board)}.`.trimStart(),
    },
    timing,
    next: {
      title: "Keep the lead",
      text: `${threat}Submit a better entry with a second hotkey, so that this one keeps earning during that trial.`,
      urgent: rival !== undefined && rival.lead_ppm > board.margin_ppm,
    },
  };
}

export function entryOf(board: Leaderboard, uid: number, subnet: TimedSubnet): Entry {
  const isOwn = (row: { uid: number }) => row.uid === uid;
  const waiting = board.queue.find(isOwn);
  if (waiting) return queued(waiting, board, subnet.epoch_ms);
  const trial = board.challengers.find(isOwn);
  if (trial) return onTrial(trial, board);
  const verdict = board.decided.find(isOwn);
  if (verdict) return decided(verdict, board, subnet);
  return {
    standing: { title: "It has no entry", text: `To win, an entry must ${goalOf(board)}.` },
    timing: { title: "After an entry’s trial", text: board.win_time?.text ?? "This node gives no estimate." },
    next: {
      title: "Enter the competition",
      text: `Test an entry with ${testAndSubmit(board, subnet)}.`,
    },
  };
}
