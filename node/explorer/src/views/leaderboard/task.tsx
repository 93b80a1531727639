// A competition's task, and the margin by which an entry must win.
import type { Leaderboard } from "../../api/types.ts";
import { Card, Fact, Facts, formatCount, Text } from "../../ui/index.ts";
import { objectMembers } from "../../verify/text.ts";
import { comparesScores, formatMargin, formatPpm, formatScore, luckNote } from "./contest.ts";
import { sourceOf } from "./parts.tsx";

const PARAMS_CHARS = 240;

export function TaskCard({ board }: { board: Leaderboard }) {
  const { task, score_to_beat: target, margin_ppm } = board;
  if (!task) return null;
  const params = objectMembers(task.params ?? "")
    .map(([key, value]) => `${key} = ${value}`)
    .join(", ");
  return (
    <Card title="Task">
      <Facts>
        <Fact label="Name">
          <Text>{task.name}</Text>
        </Fact>
        {params && (
          <Fact label="Params">
            <Text>{params.length > PARAMS_CHARS ? `${params.slice(0, PARAMS_CHARS)}…` : params}</Text>
          </Fact>
        )}
        <Fact label="Tasks">{formatCount(task.batch_size)} per validator and epoch</Fact>
        {target && (
          <>
            <Fact label="Leader’s recent score">
              {formatScore(target.leader_score_ppm)}, {sourceOf(target)}
            </Fact>
            <Fact
              label="Margin"
              hint={
                comparesScores(board)
                  ? luckNote(board)
                  : `${formatPpm(margin_ppm)} in weight, the score to the power ${task.score_power}.`
              }
            >
              {formatMargin(board)} in score
            </Fact>
          </>
        )}
      </Facts>
    </Card>
  );
}
