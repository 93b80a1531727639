import { useRecentEpochs } from "../../api/hooks.ts";
import type { EpochSummary } from "../../api/types.ts";
import {
  Ago,
  Amount,
  Badge,
  Card,
  Empty,
  EpochLink,
  formatCount,
  formatDuration,
  Hash,
  None,
  Table,
  type Column,
} from "../../ui/index.ts";
import { paidOut } from "../leaderboard/contest.ts";

const SHOWN = 6;

function Latency({ epoch: { missed, latency_ms } }: { epoch: EpochSummary }) {
  if (missed) return <Badge tone="warn">late</Badge>;
  return latency_ms === null ? <None /> : <>{formatDuration(latency_ms)}</>;
}

const COLUMNS: Column<EpochSummary>[] = [
  { key: "epoch", label: "Epoch", render: (row) => <EpochLink epoch={row.epoch} bare /> },
  { key: "time", label: "Closed", render: (row) => <Ago time={row.time} /> },
  {
    key: "cut",
    label: "Cut",
    hide: "tablet",
    help: "The id of the epoch's block",
    render: (row) => <Hash value={row.cut} copy={false} />,
  },
  {
    key: "items",
    label: "Items",
    numeric: true,
    hide: "phone",
    help: "Weights, operations and other signed messages",
    render: (row) => formatCount(row.items),
  },
  {
    key: "signers",
    label: "Signers",
    numeric: true,
    help: "Validators in this node's copy of the certificate",
    render: (row) => row.signers,
  },
  {
    key: "latency",
    label: "Agreed in",
    numeric: true,
    hide: "phone",
    help: "From the deadline to the certificate, on this node",
    render: (row) => <Latency epoch={row} />,
  },
  { key: "emitted", label: "Paid (units)", numeric: true, render: (row) => <Amount rao={paidOut(row)} /> },
];

export function RecentEpochs() {
  const epochs = useRecentEpochs()
    .filter(({ epoch }) => epoch > 0)
    .slice(0, SHOWN);
  return (
    <Card class="overview-recent" title="Recent epochs" actions={<a href="#/epochs">All epochs</a>}>
      {epochs.length === 0 ? (
        <Empty title="No epoch is certified yet">The first one appears here when it closes.</Empty>
      ) : (
        <Table label="Recent epochs" columns={COLUMNS} rows={epochs} rowKey={(row) => row.epoch} />
      )}
    </Card>
  );
}
