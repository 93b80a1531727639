// The nodes that this node knows.
import type { Peer } from "../../api/types.ts";
import { setQuery, useChoice, useParam } from "../../app/router.ts";
import {
  Badge,
  Card,
  Empty,
  Hash,
  None,
  Pager,
  RoleBadge,
  Segmented,
  sortRows,
  Table,
  Text,
  UidLink,
  usePage,
  useSort,
  type Column,
} from "../../ui/index.ts";
import { NodeCommand } from "../join/commands.tsx";

function Connection({ connected, relayed }: Peer) {
  if (!connected) return <Badge>Not connected</Badge>;
  return relayed ? <Badge tone="warn">Relayed</Badge> : <Badge tone="ok">Direct</Badge>;
}

function Details({ addresses, agent, archive, peer_id }: Peer) {
  return (
    <details class="peer-details wrap">
      <summary>
        <Text>{agent ?? "Unknown version"}</Text>
        {archive && " (archive)"}
      </summary>
      <p class="mono">
        <Text>{peer_id}</Text>
      </p>
      {addresses.map((address) => (
        <p class="mono">
          <Text>{address}</Text>
        </p>
      ))}
    </details>
  );
}

const COLUMNS: Column<Peer>[] = [
  {
    key: "uid",
    label: "Uid",
    sortBy: ({ uid }) => uid,
    render: ({ uid }) => (uid === null ? <None /> : <UidLink uid={uid} bare />),
  },
  { key: "role", label: "Role", sortBy: ({ role }) => role, render: ({ role }) => <RoleBadge role={role} /> },
  {
    key: "hotkey",
    label: "Hotkey",
    hide: "phone",
    render: ({ hotkey }) => <Hash value={hotkey} what="hotkey" />,
  },
  {
    key: "connection",
    label: "Connection",
    sortBy: ({ connected, relayed }) => (connected ? Number(relayed) : 2),
    render: (peer) => <Connection {...peer} />,
  },
  {
    key: "rtt",
    label: "Ping",
    help: "Round-trip time",
    numeric: true,
    ascending: true,
    sortBy: ({ rtt_ms }) => rtt_ms,
    render: ({ rtt_ms }) => (rtt_ms === null ? <None /> : `${rtt_ms.toFixed(1)} ms`),
  },
  {
    key: "score",
    label: "Gossip score",
    help: "0 is neutral; a negative score marks a misbehaving peer",
    numeric: true,
    hide: "tablet",
    sortBy: ({ score }) => score,
    render: ({ score }) => score.toFixed(1),
  },
  { key: "details", label: "Version and addresses", hide: "tablet", render: (peer) => <Details {...peer} /> },
];

const FILTERS = [
  { value: "all", label: "All" },
  { value: "connected", label: "Connected" },
  { value: "validators", label: "Validators" },
] as const;

function matches(peer: Peer, text: string): boolean {
  if (/^\d+$/.test(text)) return peer.uid === Number(text);
  return [peer.hotkey, peer.peer_id, ...peer.addresses].some((field) => field.toLowerCase().includes(text));
}

export function PeersCard({ peers }: { peers: Peer[] }) {
  const [filter] = useChoice("show", ["all", "connected", "validators"]);
  const [text] = useParam("q");
  const [sort, setSort] = useSort(COLUMNS, { key: "uid", descending: false });
  const wanted = peers
    .filter(
      (peer) => filter === "all" || (filter === "connected" ? peer.connected : peer.role === "validator"),
    )
    .filter((peer) => matches(peer, text.trim().toLowerCase()));
  const [shown, paging] = usePage(sortRows(wanted, COLUMNS, sort), 25);
  const controls = (
    <>
      <input
        type="search"
        aria-label="Filter peers"
        placeholder="Uid, key or address"
        value={text}
        onInput={(event) => setQuery({ q: event.currentTarget.value, page: null })}
      />
      <Segmented
        label="Peers to show"
        options={FILTERS}
        value={filter}
        onChange={(show) => setQuery({ show: show === "all" ? null : show, page: null })}
      />
    </>
  );
  if (peers.length === 0) {
    return (
      <Card title="Peers">
        <Empty title="This node knows no peers">
          It needs the address of another node of this subnet. <NodeCommand words="doctor" /> checks the
          connection.
        </Empty>
      </Card>
    );
  }
  return (
    <Card title="Peers" actions={controls}>
      {shown.length > 0 ? (
        <Table
          label="Peers"
          columns={COLUMNS}
          rows={shown}
          rowKey={({ peer_id }) => peer_id}
          sort={sort}
          onSort={setSort}
        />
      ) : (
        <Empty title="No peer matches">Clear the filter to see all of them.</Empty>
      )}
      <Pager {...paging} />
    </Card>
  );
}
