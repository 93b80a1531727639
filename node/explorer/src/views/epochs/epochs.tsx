// Certified epochs, newest first. `?to=N` names the newest epoch of an older page.
import { get } from "../../api/client.ts";
import { useLoad, useNode, useStatus } from "../../api/hooks.ts";
import type { EpochSummary } from "../../api/types.ts";
import { href, links, parseIndex, useQuery } from "../../app/router.ts";
import {
  Ago,
  Amount,
  Async,
  Badge,
  Card,
  Empty,
  EpochLink,
  formatCount,
  formatDuration,
  Hash,
  Icon,
  None,
  PageHeader,
  Table,
  type Column,
} from "../../ui/index.ts";
import { paidOut } from "../leaderboard/contest.ts";

const PAGE = 25;

function State({ epoch, missed, round, slashed_rao }: EpochSummary) {
  if (epoch === 0) return <Badge>Genesis</Badge>;
  if (BigInt(slashed_rao) > 0n) return <Badge tone="bad">Stake slashed</Badge>;
  if (missed) return <Badge tone="warn">Received late</Badge>;
  return <Badge tone="ok">{round > 0 ? `Certified in voting round ${round}` : "Certified"}</Badge>;
}

const COLUMNS: Column<EpochSummary>[] = [
  { key: "epoch", label: "Epoch", render: ({ epoch }) => <EpochLink epoch={epoch} bare /> },
  { key: "time", label: "Time", render: ({ time }) => <Ago time={time} /> },
  { key: "state", label: "State", hide: "phone", render: (row) => <State {...row} /> },
  {
    key: "cut",
    label: "Cut id",
    hide: "tablet",
    render: ({ cut }) => <Hash value={cut} what="cut id" copy={false} />,
  },
  {
    key: "signers",
    label: "Signers",
    numeric: true,
    hide: "phone",
    render: ({ signers }) => formatCount(signers),
  },
  {
    key: "items",
    label: "Items",
    help: "Weights, operations and evidence",
    numeric: true,
    hide: "tablet",
    render: ({ items }) => formatCount(items),
  },
  {
    key: "latency",
    label: "Agreement",
    help: "Time from the deadline to the decision, on this node",
    numeric: true,
    hide: "phone",
    render: ({ latency_ms }) => (latency_ms === null ? <None /> : formatDuration(latency_ms)),
  },
  {
    key: "emitted",
    label: "Paid (units)",
    numeric: true,
    render: (row) => <Amount rao={paidOut(row)} decimals={2} />,
  },
];

async function loadPage(to: number | null, signal: AbortSignal): Promise<EpochSummary[]> {
  if (to === null) return get(`v1/epochs?limit=${PAGE}`, signal);
  const page = await get<EpochSummary[]>(
    `v1/epochs?from=${Math.max(0, to - PAGE + 1)}&limit=${PAGE}`,
    signal,
  );
  // Where epochs are missing, the node answers with later ones.
  return page.filter(({ epoch }) => epoch <= to).reverse();
}

function Steps({ top, latest, older }: { top: number; latest: number; older: boolean }) {
  const page = (to: number) => href("/epochs", { to: to < latest ? to : null });
  return (
    <div class="pager">
      <span class="muted">
        Epochs {Math.max(0, top - PAGE + 1)} to {top} of {latest}
      </span>
      <div class="row">
        {top + PAGE < latest && (
          <a key="newest" class="button" href={page(latest)}>
            Newest
          </a>
        )}
        {top < latest && (
          <a key="newer" class="button" href={page(top + PAGE)}>
            <Icon name="left" />
            Newer
          </a>
        )}
        {older && (
          <a key="older" class="button" href={page(top - PAGE)}>
            Older
            <Icon name="right" />
          </a>
        )}
      </div>
    </div>
  );
}

export function Epochs() {
  const latest = useStatus().epoch;
  const firstEpoch = useNode().first_epoch;
  const asked = parseIndex(useQuery().get("to"));
  const to = asked !== null && asked < latest ? asked : null;
  const page = useLoad(`to ${to}`, (signal) => loadPage(to, signal), { live: to === null, keep: true });
  const top = to ?? latest;
  return (
    <>
      <PageHeader
        title="Epochs"
        actions={
          <a class="button" href={links.epoch("latest")}>
            Follow the latest
          </a>
        }
      >
        In each epoch, validators score the miners, agree on the weights and pay out the emission.
      </PageHeader>
      <Card>
        <Async of={page} what="the epochs">
          {(rows) => (
            <>
              {rows.length > 0 ? (
                <Table label="Epochs" columns={COLUMNS} rows={rows} rowKey={({ epoch }) => epoch} />
              ) : (
                <Empty title="These epochs are not stored on this node">
                  Its results begin with <EpochLink epoch={firstEpoch} />; an archive node has the earlier
                  ones.
                </Empty>
              )}
              {rows.length > 0 && Math.max(1, top - PAGE + 1) < firstEpoch && (
                <p class="hint">This node keeps no results before epoch {firstEpoch}, and lists none.</p>
              )}
              <Steps top={top} latest={latest} older={rows.length === PAGE && top >= PAGE} />
            </>
          )}
        </Async>
      </Card>
    </>
  );
}
