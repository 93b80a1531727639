// A competition's task, its submissions' scores and metrics, and the best score over time.
import type { Leaderboard, MetricValue } from "../../api/types.ts";
import {
  Badge,
  Card,
  Empty,
  Fact,
  Facts,
  formatCount,
  NAMES_NOTE,
  None,
  Pager,
  Table,
  Text,
  TimeChart,
  usePage,
  type Column,
} from "../../ui/index.ts";
import {
  comparesScores,
  formatLead,
  formatMargin,
  formatMetric,
  formatPpm,
  formatScore,
  luckNote,
  WITHHELD,
} from "./contest.ts";
import { sourceOf, Who } from "./parts.tsx";
import { rankedEntries, type Entry } from "./ranking.ts";
import { StatusBadge } from "./submissions.tsx";

const PAGE_SIZE = 10;
const METRICS_SHOWN = 8;
const PARAMS_CHARS = 240;

const metricLabel = ({ name, better }: Pick<MetricValue, "name" | "better">) =>
  `${name} ${better === "lower" ? "↓" : "↑"}`;

/** On a phone, this cell also has the columns that do not fit. */
function Miner(row: Entry) {
  return (
    <>
      <Who {...row} />
      <div class="entry-details">
        <p>
          <StatusBadge {...row} /> {sourceOf(row.scores)}
          {row.scores.lead_ppm !== null && `, ${formatLead(row.scores.lead_ppm)}`}
        </p>
        {row.scores.metrics_withheld && <p>Metrics withheld</p>}
        {row.scores.metrics.slice(0, METRICS_SHOWN).map((metric) => (
          <p>
            <Text>{`${metricLabel(metric)} ${formatMetric(metric)}`}</Text>
          </p>
        ))}
      </div>
    </>
  );
}

const COLUMNS: Column<Entry>[] = [
  { key: "rank", label: "Rank", render: ({ rank }) => rank ?? <None /> },
  { key: "miner", label: "Miner", render: (row) => <Miner {...row} /> },
  { key: "status", label: "Status", hide: "phone", render: (row) => <StatusBadge {...row} /> },
  {
    key: "score",
    label: "Score",
    help: "Its mean in its trial",
    numeric: true,
    render: ({ scores }) => formatScore(scores.score_ppm),
  },
  {
    key: "against",
    label: "Against",
    help: "The leader’s mean in the same rounds",
    numeric: true,
    hide: "phone",
    render: ({ scores: { leader_score_ppm: score } }) => (score === null ? <None /> : formatScore(score)),
  },
  {
    key: "lead",
    label: "Lead",
    numeric: true,
    hide: "phone",
    render: ({ scores: { lead_ppm } }) => (lead_ppm === null ? <None /> : formatLead(lead_ppm)),
  },
  {
    key: "source",
    label: "Score is",
    hide: "phone",
    render: ({ scores }) => <Badge tone={scores.certified ? "ok" : "neutral"}>{sourceOf(scores)}</Badge>,
  },
];

const metricColumn = ({ name, better }: MetricValue): Column<Entry> => ({
  key: `metric ${name}`,
  label: metricLabel({ name, better }),
  hide: "phone",
  help: `Reported; ${better} is better`,
  numeric: true,
  render: ({ scores }) => {
    const metric = scores.metrics.find((one) => one.name === name);
    if (scores.metrics_withheld) return <span class="muted">withheld</span>;
    return metric ? <Text>{formatMetric(metric)}</Text> : <None />;
  },
});

export function ScoresCard({ board }: { board: Leaderboard }) {
  const [shown, paging] = usePage(rankedEntries(board), PAGE_SIZE, "scores");
  const metrics = shown
    .flatMap(({ scores }) => scores.metrics)
    .filter((one, at, all) => all.findIndex(({ name }) => name === one.name) === at);
  return (
    <Card class="scores">
      {shown.length === 0 ? (
        <Empty title="No scores yet">
          They appear once validators have revealed a round of a trial and this node can reach them.
        </Empty>
      ) : (
        <Table
          label="Scores"
          columns={[...COLUMNS, ...metrics.slice(0, METRICS_SHOWN).map(metricColumn)]}
          rows={shown}
          rowKey={(_, index) => index}
          highlight={({ status }) => status === "leading"}
        />
      )}
      <Pager {...paging} />
      {shown.some(({ scores }) => scores.metrics_withheld) && <p class="hint">{WITHHELD}</p>}
      <details>
        <summary>Trials have different tasks, so a higher score can rank lower</summary>
        <p class="hint">
          The leader is first, and the others follow by score once their trial has ended. A failed task scores
          0. An entry that lost ranks below the leader that it faced, and its score counts for less if its
          rounds were easier for that leader too. Scores are the validators’ median by stake. Certified
          figures are in the ledger; reported ones, such as metrics, are not signed. Arrows point toward
          better values. {NAMES_NOTE}
        </p>
      </details>
    </Card>
  );
}

function TaskCard({ board }: { board: Leaderboard }) {
  const { task, score_to_beat: target, margin_ppm } = board;
  if (!task) return null;
  const params = Object.entries(task.params ?? {})
    .map(([key, value]) => `${key} = ${JSON.stringify(value)}`)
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

export function Progress({ board }: { board: Leaderboard }) {
  const points = board.best_scores;
  const reported = points.findLast(({ certified }) => !certified);
  const source = reported ? `Up to epoch ${reported.epoch}, scores are only reported.` : "All are certified.";
  return (
    <div class="grid-2">
      <TaskCard board={board} />
      <Card
        title="Best score over time"
        hint={
          points.length > 0 ? `Each leader’s score when it won, and the leader’s now. ${source}` : undefined
        }
      >
        <TimeChart
          label="Best score"
          epochs={points.map(({ epoch }) => epoch)}
          series={[{ label: "Score", values: points.map(({ score_ppm }) => score_ppm / 1e6), stepped: true }]}
          unit="Score"
          format={(score) => score.toFixed(4)}
          height={180}
        />
      </Card>
    </div>
  );
}
