// The leader and the former leaders, as a timeline and a table.
import { useSubnet } from "../../api/hooks.ts";
import type { Leaderboard, LeaderRow } from "../../api/types.ts";
import {
  Card,
  classes,
  CommandText,
  CopyButton,
  EpochLink,
  None,
  Pager,
  plural,
  Table,
  usePage,
  type Column,
} from "../../ui/index.ts";
import { downloadEntry, folderOf } from "../join/steps.ts";
import type { OfSubnet } from "../join/text.ts";
import { formatPpm, formatScore, isCompetition, periods, poolOf, type Period } from "./contest.ts";
import { Lead, Submission, Who } from "./parts.tsx";

const PAGE_SIZE = 10;
/** Former leaders alternate between these colours; the leader has its own. */
const FORMER_SERIES = ["series-3", "series-2", "series-4"];

function caption({ leader }: Period): string {
  if (!leader) return "No leader";
  const uid = leader.uid ?? leader.current_uid;
  return uid == null ? "Left" : `uid ${uid}`;
}

function Timeline({ board }: { board: Leaderboard }) {
  const all = periods(board);
  const first = all[0]?.leader?.since;
  const series = ({ leader }: Period, at: number) =>
    !leader ? "series-5" : leader === board.leader ? "series-1" : FORMER_SERIES[at % FORMER_SERIES.length];
  return (
    <div class="timeline" role="img" aria-label={`Leaders from epoch ${first} to ${board.epoch}`}>
      <div class="timeline-track">
        {all.map((period, at) => (
          <div
            class={classes("timeline-period", series(period, at))}
            style={{ flexGrow: period.epochs }}
            title={`${caption(period)}: ${plural(period.epochs, "epoch")}`}
          >
            <span>{caption(period)}</span>
          </div>
        ))}
      </div>
      <div class="lead-axis">
        <span>epoch {first}</span>
        <span>epoch {board.epoch}</span>
      </div>
    </div>
  );
}

const MINER: Column<LeaderRow> = { key: "miner", label: "Miner", render: (row) => <Who {...row} /> };

const SCORE: Column<LeaderRow> = {
  key: "score",
  label: "Score",
  help: "Its mean in its trial",
  numeric: true,
  hide: "phone",
  render: ({ scores }) => (scores ? formatScore(scores.score_ppm) : <None />),
};

const figures = (board: Leaderboard): Column<LeaderRow>[] => [
  {
    key: "since",
    label: "From",
    numeric: true,
    hide: "phone",
    render: (row) => <EpochLink epoch={row.since} />,
  },
  {
    key: "until",
    label: "Ended in",
    numeric: true,
    hide: "phone",
    render: ({ until }) => (until === null ? <None /> : <EpochLink epoch={until} />),
  },
  {
    key: "epochs",
    label: "Led for",
    numeric: true,
    render: ({ epochs }) => plural(epochs, "epoch"),
  },
  {
    key: "share",
    label: "Share now",
    help: `Of ${poolOf(board)}, after the burn`,
    numeric: true,
    hide: "phone",
    render: ({ share_ppm }) => (share_ppm === 0 ? <None /> : formatPpm(share_ppm)),
  },
  {
    key: "lead",
    label: "Won by",
    numeric: true,
    render: (row) => (row.lead_ppm === 0 ? <span class="muted">unopposed</span> : <Lead {...row} />),
  },
];

const leadersOf = ({ leader, former_leaders }: Leaderboard) => [
  ...(leader ? [leader] : []),
  ...former_leaders,
];

export function HistoryCard({ board }: { board: Leaderboard }) {
  const [shown, paging] = usePage(leadersOf(board), PAGE_SIZE, "leaders");
  if (shown.length === 0) return null;
  return (
    <Card title="History of leaders" hint="The ledger keeps the last 32 former leaders.">
      <Timeline board={board} />
      <Table
        label="Leaders"
        columns={[MINER, ...(isCompetition(board) ? [SCORE] : []), ...figures(board)]}
        rows={shown}
        rowKey={(_, index) => index}
        highlight={(row) => row === board.leader}
      />
      <Pager {...paging} />
    </Card>
  );
}

const isDownloadable = (row: LeaderRow) => row.size !== null && !row.private;

const commitmentColumns = (subnet: OfSubnet): Column<LeaderRow>[] => [
  MINER,
  { key: "since", label: "From", hide: "phone", render: (row) => <EpochLink epoch={row.since} /> },
  { key: "submission", label: "Commitment", render: (row) => <Submission {...row} /> },
  {
    key: "download",
    label: "Download",
    hide: "phone",
    render: (row) =>
      row.commitment && isDownloadable(row) ? (
        <CopyButton
          text={downloadEntry(subnet, row.commitment, folderOf("leader", row.commitment))}
          what="download command"
        />
      ) : (
        <None />
      ),
  },
];

export function CommitmentsCard({ board }: { board: Leaderboard }) {
  const subnet = useSubnet();
  const rows = leadersOf(board);
  const [shown, paging] = usePage(rows, PAGE_SIZE, "commitments");
  if (shown.length === 0) return null;
  return (
    <Card title="Commitments" hint="The hashes by which the ledger knows the leaders’ entries.">
      <Table
        label="Commitments"
        columns={commitmentColumns(subnet)}
        rows={shown}
        rowKey={(_, index) => index}
      />
      <Pager {...paging} />
      {rows.some(isDownloadable) && (
        <p class="hint">
          Download an entry with <CommandText text={downloadEntry(subnet, "COMMITMENT", "DIR")} />.
        </p>
      )}
    </Card>
  );
}
