// What each track paid in an epoch, and the rules of the tracks.
import type { TrackOutcome, TrackRule } from "../../api/types.ts";
import { Amount, Badge, formatCount, None, Table, Text, UidLink, type Column } from "../../ui/index.ts";
import { formatPpm } from "../leaderboard/contest.ts";

const NAME_AND_SHARE: Column<TrackOutcome | TrackRule>[] = [
  { key: "track", label: "Track", render: ({ name }) => <Text>{name}</Text> },
  {
    key: "share",
    label: "Share",
    help: "Of the miners’ pay",
    numeric: true,
    render: ({ share_ppm }) => (share_ppm > 0 ? formatPpm(share_ppm) : <Badge>retired</Badge>),
  },
];

function contender(key: "leader" | "challenger", label: string, linked: boolean): Column<TrackOutcome> {
  const render = ({ standings }: TrackOutcome) => {
    const uid = standings?.[key]?.uid;
    if (uid === undefined) return <None />;
    return linked ? <UidLink uid={uid} /> : `uid ${uid}`;
  };
  return { key, label, numeric: true, render };
}

/** `linked` is false for the uids of another subnet. */
export function TrackPayTable({ tracks, linked = true }: { tracks: TrackOutcome[]; linked?: boolean }) {
  const columns: Column<TrackOutcome>[] = [
    ...NAME_AND_SHARE,
    { key: "paid", label: "Paid (units)", numeric: true, render: (row) => <Amount rao={row.paid_rao} /> },
    { key: "miners", label: "Miners", numeric: true, render: ({ miners }) => formatCount(miners) },
  ];
  if (tracks.some(({ standings }) => standings)) {
    columns.push(contender("leader", "Leader", linked));
    columns.push({ ...contender("challenger", "Challenger", linked), hide: "phone" });
  }
  return <Table label="Pay by track" columns={columns} rows={tracks} rowKey={({ name }) => name} />;
}

const RULES: Column<TrackRule>[] = [
  ...NAME_AND_SHARE,
  { key: "least", label: "Least score", numeric: true, render: (row) => row.least_score_ppm / 1e6 },
  {
    key: "params",
    label: "Own params",
    render: ({ params }) => (
      <code class="wrap">
        <Text>{params ?? ""}</Text>
      </code>
    ),
  },
];

export function TrackRulesTable({ label, tracks }: { label: string; tracks: TrackRule[] }) {
  return <Table label={label} columns={RULES} rows={tracks} rowKey={({ name }) => name} />;
}
