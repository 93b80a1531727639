// The best score over the subnet's life.
import { useState } from "preact/hooks";
import type { Leaderboard, ProgressPoint } from "../../api/types.ts";
import { Card, clean, Empty, Named, Text, TimeChart, UidLink } from "../../ui/index.ts";
import { formatMetric, formatScore } from "./contest.ts";
import {
  formatStake,
  metricKey,
  metricLabel,
  metricsOf,
  metricText,
  taskChanges,
  valueOf,
} from "./ranking.ts";

function Holder({ uid, hotkey, name }: ProgressPoint) {
  if (hotkey === null) return <span class="muted">validators name different miners</span>;
  return (
    <span class="entrant">
      {uid !== null && <UidLink uid={uid} />} <Named hotkey={hotkey} name={name} />
    </span>
  );
}

function Point(point: ProgressPoint) {
  const source = point.certified
    ? "certified score"
    : `reported by ${formatStake(point.reporting_stake_ppm)} of the stake`;
  return (
    <span class="progress-point">
      <Holder {...point} />{" "}
      <span class="muted">
        <Text>{[...metricsOf([point]).map(metricText), source].join(" · ")}</Text>
      </span>
    </span>
  );
}

/** Renders nothing in a subnet that has no scores. */
export function ProgressCard({ board }: { board: Leaderboard }) {
  const { has_scores, history, best } = board.ranking;
  const [chosen, choose] = useState("");
  if (!has_scores) return null;
  const metrics = metricsOf(history.toReversed());
  const metric = metrics.find((one) => metricKey(one) === chosen);
  const breaks = taskChanges(history);
  const isOutdated = breaks.some((at) => best && best.epoch < (history[at]?.epoch ?? 0));
  const record = best
    ? ` The stored record is ${formatScore(best.score_ppm)}, in epoch ${best.epoch}${isOutdated ? ", on an earlier task" : ""}.`
    : "";
  const broken = breaks.length > 0 ? " The line breaks where the task changed." : "";
  const label = metric ? clean(metricLabel(metric)) : "Score";
  const picker = metrics.length > 0 && (
    <select
      aria-label="Charted figure"
      value={chosen}
      onChange={(event) => choose(event.currentTarget.value)}
    >
      <option value="">Score</option>
      {metrics.map((one) => (
        <option value={metricKey(one)}>{clean(metricLabel(one))}</option>
      ))}
    </select>
  );
  return (
    <Card
      class="progress"
      title="Progress"
      hint={`The first-ranked miner over the subnet’s life.${record}${broken}`}
      actions={picker}
    >
      {history.length === 0 ? (
        <Empty title="Nothing to chart yet">The curve begins when a miner has a rank.</Empty>
      ) : (
        <TimeChart
          label="Progress"
          epochs={history.map(({ epoch }) => epoch)}
          series={[
            {
              label,
              values: history.map((point) =>
                metric ? (valueOf(point, metric)?.value ?? null) : point.score_ppm / 1e6,
              ),
              stepped: true,
            },
          ]}
          unit={metric ? clean(metric.unit || metric.name) : "Score"}
          format={(value) => (metric ? clean(formatMetric({ ...metric, value })) : value.toFixed(4))}
          zoom={metric ? [-Infinity, Infinity] : [0, 1]}
          breaks={breaks}
          note={{ label: "Held by", render: (at) => history[at] && <Point {...history[at]} /> }}
          height={240}
        />
      )}
    </Card>
  );
}
