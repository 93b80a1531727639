// Whether an epoch is anchored outside the subnet.
import { useState } from "preact/hooks";
import { get, toApiError } from "../../api/client.ts";
import { useApi, useNode } from "../../api/hooks.ts";
import type { AnchorFound, AnchorStatus, FlightSeen } from "../../api/types.ts";
import {
  Async,
  Badge,
  Card,
  Empty,
  EpochLink,
  Fact,
  Facts,
  formatCount,
  Hash,
  Notice,
  sentence,
  Table,
  Text,
  type Column,
  type Tone,
} from "../../ui/index.ts";

const isWitnessLog = ({ chain }: AnchorStatus) => chain.startsWith("embedded");

function describe(status: AnchorStatus, epoch: number, anchor?: FlightSeen): [Tone, string, string?] {
  if (anchor?.state === "final") return ["ok", "Anchored"];
  if (anchor)
    return [
      "accent",
      "In progress",
      anchor.state === "included" ? "Its block is not final yet." : "Its transaction is not in a block yet.",
    ];
  if (epoch <= status.done) return ["ok", "Anchored", "This node lists details only for its latest anchors."];
  const problem = status.parked ?? (status.held ? "anchoring is waiting for funds" : status.failure);
  return problem
    ? ["warn", "Delayed", sentence(problem)]
    : ["neutral", "Not anchored yet", "Epochs are anchored in batches."];
}

function AnchorFacts({ status, epoch }: { status: AnchorStatus; epoch: number }) {
  const anchor = [...status.settled, ...status.under_way].find(
    ({ first, last }) => first <= epoch && epoch <= last,
  );
  const [tone, state, note] = describe(status, epoch, anchor);
  const witness = isWitnessLog(status);
  return (
    <Facts>
      <Fact label="Anchor" hint={note}>
        <Badge tone={tone}>{state}</Badge>
      </Fact>
      <Fact
        label="Written to"
        hint={witness && "A signed log, not a blockchain: its timestamps are this node’s own claim."}
      >
        {witness ? "This node’s witness log" : <Text>{status.chain}</Text>}
      </Fact>
      {anchor && (
        <Fact label="Covers">
          {anchor.first === anchor.last ? (
            "Only this epoch"
          ) : (
            <>
              From <EpochLink epoch={anchor.first} /> to <EpochLink epoch={anchor.last} />
            </>
          )}
        </Fact>
      )}
      {anchor?.height != null && (
        <Fact label={witness ? "Entry" : "Block"}>{formatCount(anchor.height)}</Fact>
      )}
      {anchor?.transaction && (
        <Fact label={witness ? "Entry id" : "Transaction"}>
          <Hash value={anchor.transaction} what="id" />
        </Fact>
      )}
      {anchor?.by && (
        <Fact label="Published by">
          <Hash value={anchor.by} what="publisher" />
        </Fact>
      )}
    </Facts>
  );
}

function Match({ truth }: { truth: string }) {
  if (truth === "same") return <Badge tone="ok">Matches</Badge>;
  return truth === "other" ? <Badge tone="bad">Differs</Badge> : <Badge>Cannot compare</Badge>;
}

const FOUND: Column<AnchorFound>[] = [
  { key: "truth", label: "History", render: ({ truth }) => <Match truth={truth} /> },
  { key: "epochs", label: "Epochs", render: ({ first, last }) => `${first}–${last}` },
  { key: "finality", label: "Confirmations", render: ({ finality }) => <Text>{finality}</Text> },
  {
    key: "publisher",
    label: "Publisher",
    render: ({ publisher }) => <Hash value={publisher} what="publisher" />,
  },
  {
    key: "transaction",
    label: "Transaction",
    render: ({ transaction }) => <Hash value={transaction} what="transaction" />,
  },
];

interface Search {
  epoch: number;
  found?: AnchorFound[];
  error?: string;
}

function SearchResult({ epoch, found, error }: Search) {
  if (error)
    return (
      <Notice tone="warn" title="The search failed.">
        {sentence(error)}
      </Notice>
    );
  if (!found) return <p class="muted">Searching for anchors of epoch {epoch}…</p>;
  if (found.length === 0) return <p class="muted">No anchor that covers epoch {epoch} was found.</p>;
  return (
    <Table label={`Anchors of epoch ${epoch}`} columns={FOUND} rows={found} rowKey={(_, index) => index} />
  );
}

/** The search makes the node query its chain, so it runs only on request. */
function AnchorSearch({ epoch }: { epoch: number }) {
  const [search, setSearch] = useState<Search | null>(null);
  const running = search !== null && !search.found && !search.error;
  const start = () => {
    if (running) return;
    setSearch({ epoch });
    get<AnchorFound[]>(`v1/anchors/find/${epoch}`).then(
      (found) => setSearch({ epoch, found }),
      (error: unknown) => setSearch({ epoch, error: toApiError(error).message }),
    );
  };
  return (
    <div class="stack">
      <div>
        <button type="button" class="button" aria-disabled={running} onClick={start}>
          Search for anchors
        </button>
      </div>
      <div role="status">{search && <SearchResult {...search} />}</div>
    </div>
  );
}

export function AnchorCard({ epoch }: { epoch: number }) {
  const node = useNode();
  const enabled = node.anchors !== false;
  const anchors = useApi<AnchorStatus>(enabled ? "v1/anchors" : null);
  return (
    <Card
      title="Anchor"
      hint="An anchor records the cut outside the subnet, so that a rewritten history would be noticed."
    >
      {enabled ? (
        <Async of={anchors} what="the anchors">
          {(status) => (
            <div class="stack">
              <AnchorFacts status={status} epoch={epoch} />
              {node.access === "full" && <AnchorSearch epoch={epoch} />}
            </div>
          )}
        </Async>
      ) : (
        <Empty title="Anchoring is off on this node">Other nodes may still have anchored this epoch.</Empty>
      )}
    </Card>
  );
}
