import { useBoard } from "../../api/hooks.ts";
import type { PayoutOutcome } from "../../api/types.ts";
import { identityOf } from "./contest.ts";
import { StandingsCard } from "./standings.tsx";

/** The standings of the last epoch, with today's display names and the leader's scores. */
export function CurrentStandings({ outcome }: { outcome: PayoutOutcome | undefined }) {
  const board = useBoard();
  if (!outcome?.standings) return null;
  const link = <a href="#/leaderboard">Leaderboard</a>;
  const { leader } = outcome.standings;
  const scores = board.leader?.uid === leader?.uid ? board.leader?.scores : null;
  const standings = { ...outcome.standings, leader: leader && { ...leader, scores } };
  return (
    <StandingsCard
      outcome={{ ...outcome, standings }}
      identityOf={(uid) => identityOf(board, uid)}
      actions={link}
    />
  );
}
