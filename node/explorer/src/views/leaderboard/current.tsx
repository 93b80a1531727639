import { useBoard } from "../../api/hooks.ts";
import type { Metagraph } from "../../api/types.ts";
import { identityOf } from "./contest.ts";
import { StandingsCard } from "./standings.tsx";

/** The standings or tracks of the last epoch, with today's display names. */
export function CurrentStandings({ outcome }: { outcome: Metagraph | undefined }) {
  const board = useBoard();
  if (!outcome?.standings && !outcome?.tracks) return null;
  const link = outcome.standings && <a href="#/leaderboard">Leaderboard</a>;
  return (
    <StandingsCard
      outcome={outcome}
      epoch={outcome.epoch}
      identityOf={(uid) => identityOf(board, uid)}
      actions={link}
    />
  );
}
