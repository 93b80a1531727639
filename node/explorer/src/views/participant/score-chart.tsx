// A miner's scores over the rounds that this node remembers. Scores are not in the ledger.
import type { Rounds } from "../../api/types.ts";
import { Card, TimeChart, type Series } from "../../ui/index.ts";

/** The node keeps no more rounds. */
export const ROUNDS_KEPT = 32;

type Round = Rounds["rounds"][number];

/** Charts the mean of each round's scores, and their range if a round has several. */
function ScoreChart({ rounds, scoresOf }: { rounds: Round[]; scoresOf: (round: Round) => number[] }) {
  const all = rounds.map((round) => ({ epoch: round.epoch, scores: scoresOf(round) })).reverse();
  // The newest rounds are not scored or reported yet, which is not a gap.
  while (all.at(-1)?.scores.length === 0) all.pop();
  if (all.length === 0) return null;

  const line = (label: string, pick: (scores: number[]) => number): Series => ({
    label,
    values: all.map(({ scores }) => (scores.length > 0 ? pick(scores) : null)),
  });
  const mean = (scores: number[]) => scores.reduce((sum, score) => sum + score) / scores.length;
  const series = all.some(({ scores }) => scores.length > 1)
    ? [
        line("Mean", mean),
        line("Highest", (scores) => Math.max(...scores)),
        line("Lowest", (scores) => Math.min(...scores)),
      ]
    : [line("Score", mean)];
  return (
    <TimeChart
      label="Scores by epoch"
      epochs={all.map(({ epoch }) => epoch)}
      series={series}
      unit="Score, from 0 to 1"
      format={(score) => String(Number(score.toPrecision(4)))}
      height={180}
    />
  );
}

/** What validators report to this node's own miner. */
export function ReportedScores({ rounds }: Rounds) {
  const scoresOf = ({ scores }: Round) =>
    (scores ?? []).filter(({ tasks }) => tasks > 0).map(({ mean }) => mean);
  return <ScoreChart rounds={rounds} scoresOf={scoresOf} />;
}

/** What this node's own validator gave a miner. Renders nothing before its first score. */
export function GivenScoresCard({ rounds, hotkey }: { rounds: Round[]; hotkey: string }) {
  const scoresOf = ({ validator }: Round) =>
    (validator?.miners ?? []).flatMap((miner) => (miner.hotkey === hotkey ? (miner.score ?? []) : []));
  if (rounds.every((round) => scoresOf(round).length === 0)) return null;
  return (
    <Card title="Scores" hint="What this node’s validator gave this miner in its latest rounds.">
      <ScoreChart rounds={rounds} scoresOf={scoresOf} />
    </Card>
  );
}
