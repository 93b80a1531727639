// The leaderboard of a track, for every kind of subnet.
import type { ComponentChildren } from "preact";
import { useStatus } from "../../api/hooks.ts";
import type { Leaderboard, MetricValue, RankedMiner } from "../../api/types.ts";
import { links } from "../../app/router.ts";
import {
  Amount,
  Badge,
  Bar,
  Card,
  clean,
  Empty,
  formatPercent,
  Hash,
  None,
  Pager,
  plural,
  Table,
  Text,
  usePage,
  type Column,
} from "../../ui/index.ts";
import { formatMetric, formatScore, isCompetition, placeOf, WITHHELD } from "./contest.ts";
import { LabelBadge } from "./parts.tsx";
import {
  entryStatus,
  formatStake,
  metricKey,
  metricLabel,
  metricsOf,
  metricText,
  provenance,
  valueOf,
} from "./ranking.ts";
import { StatusBadge } from "./submissions.tsx";

/** More metrics than this do not fit into columns on a tablet. */
const TABLET_METRICS = 2;

const AVERAGES =
  "The leader’s score, and so the score to beat, follows its latest rounds. Its metrics are a separate average of about 16 rounds. Every other score, even a replaced leader’s, is the mean in that entry’s trial.";

function Miner({ row, board }: { row: RankedMiner; board: Leaderboard }) {
  const { uid, name, hotkey } = row;
  const status = isCompetition(board) && entryStatus(board, uid);
  const isOwn = uid === useStatus().uid;
  return (
    <>
      <div class="ranked-miner">
        <a class="name" href={links.uid(uid)} title={name ? `Self-declared name: ${clean(name)}` : undefined}>
          {name ? <bdi>{clean(name)}</bdi> : `Uid ${uid}`}
        </a>{" "}
        {status ? <StatusBadge {...status} /> : <LabelBadge label={placeOf(board, uid)} />}
        {isOwn && <Badge tone="accent">this node</Badge>}
      </div>
      <div class="hint wrap">
        {name && `uid ${uid} · `}
        <Hash value={hotkey} copy={false} />
      </div>
      {/* Narrow screens have these in place of the metrics' columns. */}
      <div class="entry-details">
        {row.metrics_withheld && <p>Metrics withheld</p>}
        {metricsOf([row]).map((metric) => (
          <p>
            <Text>{metricText(metric)}</Text>
          </p>
        ))}
      </div>
    </>
  );
}

function Score({ row, marksCertified }: { row: RankedMiner; marksCertified: boolean }) {
  const { score_ppm, certified, rank, rounds, reporting_stake_ppm } = row;
  if (score_ppm === null) return <None />;
  const source = certified ? "Certified" : `Reported by ${formatStake(reporting_stake_ppm)} of the stake`;
  return (
    <>
      <div class="ranked-score" title={`${source}; ${plural(rounds, "round")}`}>
        <span class="hide-tablet">
          <Bar share={score_ppm / 1e6} color={rank === null ? 5 : 1} />
        </span>
        <data value={score_ppm}>{formatScore(score_ppm)}</data>
      </div>
      {marksCertified && certified && <div class="hint">certified</div>}
      {rank === null && <div class="hint">{plural(rounds, "round")}</div>}
    </>
  );
}

function Pay({ pay_rao, pay_share_ppm, service_ppm }: RankedMiner) {
  return (
    <>
      <div>{formatPercent(pay_share_ppm / 1e6, 1)}</div>
      <div class="hint hide-phone">
        <Amount rao={pay_rao} decimals={2} unit />
      </div>
      {service_ppm !== null && service_ppm < 1e6 && (
        <div class="hint wrap" title="Its score is multiplied by this factor for serving apps">
          serving ×{(Math.floor(service_ppm / 1e4) / 100).toFixed(2)}
        </div>
      )}
    </>
  );
}

const metricColumn = (metric: MetricValue, hide: "phone" | "tablet"): Column<RankedMiner> => ({
  key: `metric ${metricKey(metric)}`,
  label: clean(metricLabel(metric)),
  help: `Reported; ${metric.better === "lower" ? "lower" : "higher"} is better`,
  numeric: true,
  hide,
  render: (row) => {
    const own = valueOf(row, metric);
    if (row.metrics_withheld) return <span class="muted">withheld</span>;
    return own ? <bdi>{clean(formatMetric(own))}</bdi> : <None />;
  },
});

function columnsOf(board: Leaderboard, metrics: MetricValue[]): Column<RankedMiner>[] {
  const scored = board.ranking.miners.filter(({ score_ppm }) => score_ppm !== null);
  const marksCertified = scored.some(({ certified }) => !certified);
  const miner: Column<RankedMiner> = {
    key: "miner",
    label: "Miner",
    render: (row) => <Miner row={row} board={board} />,
  };
  const pay: Column<RankedMiner> = {
    key: "pay",
    label: "Pay",
    help: `Its share of what ${board.track ? "the track’s" : "the"} miners got in epoch ${board.epoch}`,
    numeric: true,
    render: (row) => <Pay {...row} />,
  };
  if (scored.length === 0) return [miner, pay];
  return [
    {
      key: "rank",
      label: "Rank",
      render: ({ rank }) => (rank === null ? <None /> : <span class={`rank rank-${rank}`}>{rank}</span>),
    },
    miner,
    {
      key: "score",
      label: "Score",
      help: "From 0 to 1; higher is better",
      numeric: true,
      render: (row) => <Score row={row} marksCertified={marksCertified} />,
    },
    ...metrics.map((metric) => metricColumn(metric, metrics.length > TABLET_METRICS ? "tablet" : "phone")),
    pay,
  ];
}

function Explanation({ board }: { board: Leaderboard }) {
  const ids = [...new Set(board.ranking.test_data.map(({ data_id }) => data_id))];
  return (
    <details>
      <summary>How miners are ranked</summary>
      <p class="hint ranking-notes">
        {isCompetition(board)
          ? "The leader is first, and the others follow once their trial has ended. Trials have different tasks, so a higher score can rank lower."
          : "A score is the mean of a miner’s recent rounds. A new miner gets a rank once it has enough of them."}{" "}
        Scores and metrics are the validators’ median by stake, and arrows point toward better values.
        Certified figures are in the ledger; reported ones are not. Names are self-declared: only the hotkey
        identifies a miner.
      </p>
      {ids.map((id) => (
        <p class="hint ranking-notes">
          Private test data <Hash value={id} copy={false} /> is used by{" "}
          {plural(board.ranking.test_data.filter(({ data_id }) => data_id === id).length, "validator")}.
        </p>
      ))}
    </details>
  );
}

interface ScoresProps {
  board: Leaderboard;
  title: string;
  pageSize: number;
  actions?: ComponentChildren;
}

export function ScoresCard({ board, title, pageSize, actions }: ScoresProps) {
  const { ranking } = board;
  const ownUid = useStatus().uid;
  const [shown, paging] = usePage(ranking.miners, pageSize, "scores");
  const metrics = metricsOf(ranking.miners);
  const isEmpty = shown.length === 0;
  return (
    <Card
      class={metrics.length > TABLET_METRICS ? "scores scores-wide" : "scores"}
      title={title}
      hint={!isEmpty && provenance(ranking)}
      actions={actions}
    >
      {isEmpty ? (
        <Empty title={board.track ? "No miner is on this track yet" : "No miner has joined yet"}>
          The first one has nobody to beat.
        </Empty>
      ) : (
        <Table
          label="Leaderboard"
          columns={columnsOf(board, metrics)}
          rows={shown}
          rowKey={({ uid }) => uid}
          highlight={({ uid }) => uid === ownUid}
        />
      )}
      <Pager {...paging} />
      {isCompetition(board) && board.leader && <p class="hint ranking-notes">{AVERAGES}</p>}
      {shown.some(({ metrics_withheld }) => metrics_withheld) && <p class="hint">{WITHHELD}</p>}
      {ranking.has_scores && !isEmpty && <Explanation board={board} />}
    </Card>
  );
}
