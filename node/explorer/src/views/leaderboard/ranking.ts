// The order of a competition's entries, and of miners under the leader rule.
import type { EntryScores, Leaderboard, LeaderRow, Metagraph, VerdictRow } from "../../api/types.ts";
import { leaderIn } from "./contest.ts";

type Entrant = Pick<LeaderRow, "uid" | "hotkey" | "name">;

export interface Entry extends Entrant {
  /** Null until its trial ends. */
  rank: number | null;
  status: string;
  scores: EntryScores;
  second_trial?: boolean;
}

const scored = <Row extends { scores: EntryScores | null }>(status: string, rows: (Row | null)[]) =>
  rows.flatMap((row) => (row?.scores ? [{ ...row, status, scores: row.scores, rank: null }] : []));

/**
 * An entry can end its trial early by failing, so its mean may come from a few easy rounds. It is therefore
 * limited to its fraction of the leader's score in those rounds, times that leader's own listed score.
 * Without that comparison, the rounds that it lacks count as 0.
 */
function discounted({ scores, decided_at, epochs }: VerdictRow & Entry, board: Leaderboard): number {
  const { score_ppm: own, leader_score_ppm: against } = scores;
  const listed = leaderIn(board, decided_at - 1)?.scores?.score_ppm;
  const factor = listed && against ? listed / Math.max(own, against) : epochs / (board.payout?.hold ?? 1);
  return Math.round(own * Math.min(1, factor));
}

/** Orders the entries that were level with the leader or ahead, and still lost. */
const totalLead = ({ scores, epochs }: VerdictRow) => Math.max(0, scores?.lead_ppm ?? 0) * epochs;

/** The leader, the decided entries, and then the running trials. Ties go to a winner. */
export function rankedEntries(board: Leaderboard): Entry[] {
  const lost = board.decided.filter(({ status }) => status === "lost").reverse();
  lost.sort((a, b) => totalLead(b) - totalLead(a));
  const ended = [
    ...scored("replaced", board.former_leaders).map((row) => ({ ...row, merit: row.scores.score_ppm })),
    ...scored("lost", lost).map((row) => ({ ...row, merit: discounted(row, board) })),
  ].sort((a, b) => b.merit - a.merit);
  return [
    ...scored("leading", [board.leader]).map((row) => ({ ...row, rank: 1 })),
    ...ended.map((row, at) => ({ ...row, rank: at + (board.leader ? 2 : 1) })),
    ...scored("on_trial", board.challengers),
  ];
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
