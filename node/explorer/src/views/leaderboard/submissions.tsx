// Submissions before and after their trials.
import { useStatus, useSubnet } from "../../api/hooks.ts";
import type { Leaderboard, QueueRow, VerdictRow } from "../../api/types.ts";
import {
  Badge,
  Card,
  Empty,
  EpochLink,
  formatBytes,
  formatCount,
  None,
  Pager,
  Sentence,
  Table,
  Text,
  usePage,
  type Column,
  type Tone,
} from "../../ui/index.ts";
import { submitCommand } from "../join/steps.ts";
import { formatEpochs, hasHeats, leadEnd } from "./contest.ts";
import { Command, Estimate, Lead, Who } from "./parts.tsx";

const PAGE_SIZE = 10;

/** Without an estimate, only the ledger's bound is known. */
function Wait(row: QueueRow) {
  const { epoch_ms } = useSubnet();
  if (row.estimate) return <Estimate of={row} />;
  return <p class="estimate">At most {formatEpochs(row.longest_wait, epoch_ms)}</p>;
}

export function QueueCard({ board }: { board: Leaderboard }) {
  const ownUid = useStatus().uid;
  const subnet = useSubnet();
  const [shown, paging] = usePage(board.queue, PAGE_SIZE, "queue");
  const isHeat = hasHeats(board);
  const title = isHeat ? "Next heat" : "Queue";
  return (
    <Card
      title={title}
      hint={
        isHeat
          ? "These entries form one heat when the running one ends. Until then, not even validators can read them."
          : "Trials hold the first places. Waits assume that every epoch counts and the leader stays."
      }
    >
      {shown.length === 0 ? (
        <Empty title={isHeat ? "No entry is waiting" : "The queue is empty"}>
          Enter with <Command text={submitCommand(subnet, board, "PATH")} />
        </Empty>
      ) : (
        <ol class="pending" aria-label={title}>
          {shown.map((row) => (
            <li key={row.uid}>
              <div class="row">
                {!isHeat && <strong>{formatCount(row.place)}.</strong>} <Who {...row} />
                <span class="hint">{formatBytes(row.size)}</span>
                {row.uid === ownUid && <Badge tone="accent">this node</Badge>}
              </div>
              <Wait {...row} />
            </li>
          ))}
        </ol>
      )}
      <Pager {...paging} />
    </Card>
  );
}

const TONES = new Map<string, Tone>([
  ["leading", "ok"],
  ["on_trial", "accent"],
  ["lost", "bad"],
  ["cut", "bad"],
]);

const IN_SECOND_TRIAL = new Map([
  ["on_trial", "second trial"],
  ["lost", "lost second trial"],
]);

export function StatusBadge({ status, second_trial }: { status: string; second_trial?: boolean }) {
  return (
    <Badge tone={TONES.get(status)}>
      <Text>{second_trial ? (IN_SECOND_TRIAL.get(status) ?? status) : status.replaceAll("_", " ")}</Text>
    </Badge>
  );
}

/** The ledger gives a submission that won without a rival the highest lead, which says nothing. */
function wasUnopposed({ commitment }: VerdictRow, { leader, former_leaders }: Leaderboard): boolean {
  return [leader, ...former_leaders].some((one) => one?.commitment === commitment && one.lead_ppm === 0);
}

/** The row's epoch and lead are those of the trial, which a replaced leader won. */
function Verdict({ row, board }: { row: VerdictRow; board: Leaderboard }) {
  const { status, verdict } = row;
  if (verdict?.reason) {
    return (
      <>
        <StatusBadge status={verdict.reason === "cut" ? "cut" : status === "replaced" ? "won" : status} />
        <div class="hint wrap">
          <Sentence>{`${verdict.text} ${verdict.next ?? ""}`}</Sentence>
        </div>
      </>
    );
  }
  if (status !== "replaced") return <StatusBadge {...row} />;
  const end = leadEnd(row, board);
  return (
    <>
      <StatusBadge status="won" />
      <div class="hint wrap">{end ? `led until epoch ${end}` : "its lead has ended"}</div>
    </>
  );
}

const verdictColumns = (board: Leaderboard): Column<VerdictRow>[] => [
  { key: "miner", label: "Miner", render: (row) => <Who {...row} /> },
  { key: "status", label: "Verdict", render: (row) => <Verdict row={row} board={board} /> },
  {
    key: "decided",
    label: "Decided in",
    numeric: true,
    hide: "phone",
    render: ({ decided_at }) => <EpochLink epoch={decided_at} />,
  },
  {
    key: "lead",
    label: "Lead",
    help: "Over the leader of that time",
    numeric: true,
    render: (row) => (row.status !== "lost" && wasUnopposed(row, board) ? <None /> : <Lead {...row} />),
  },
];

export function VerdictsCard({ board }: { board: Leaderboard }) {
  const [shown, paging] = usePage(board.decided, PAGE_SIZE, "verdicts");
  return (
    <Card title="Verdicts" hint="Each miner’s latest submission, newest first.">
      {shown.length === 0 ? (
        <Empty title="No verdict yet">A submission appears here when its trial ends.</Empty>
      ) : (
        <Table label="Verdicts" columns={verdictColumns(board)} rows={shown} rowKey={({ uid }) => uid} />
      )}
      <Pager {...paging} />
    </Card>
  );
}
