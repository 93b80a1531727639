// A miner's scores over the rounds that this node remembers. Scores are not in the ledger.
import type { Rounds } from "../../api/types.ts";
import { Card, TimeChart } from "../../ui/index.ts";

/** The node keeps no more round reports. */
export const ROUNDS_KEPT = 32;

/** `points` are oldest first. */
export function ScoreChart({ points }: { points: { epoch: number; score: number | null }[] }) {
  return (
    <TimeChart
      label="Scores by epoch"
      epochs={points.map(({ epoch }) => epoch)}
      series={[{ label: "Score", values: points.map(({ score }) => score) }]}
      unit="Score, from 0 to 1"
      format={(score) => String(Number(score.toPrecision(4)))}
      height={180}
    />
  );
}

/** What this node's own validator gave a miner. Renders nothing before its first revealed score. */
export function GivenScoresCard({ rounds, hotkey }: { rounds: Rounds["rounds"]; hotkey: string }) {
  const points = rounds.toReversed().map(({ epoch, validator }) => ({
    epoch,
    score: validator?.miners.find((miner) => miner.hotkey === hotkey)?.score ?? null,
  }));
  // The newest rounds are not scored or not revealed yet, which is not a gap.
  while (points.at(-1)?.score === null) points.pop();
  if (points.length === 0) return null;
  return (
    <Card
      title="Scores"
      hint="What this node’s validator gave this miner. A round appears once its weights are revealed."
    >
      <ScoreChart points={points} />
    </Card>
  );
}
