import { linkedByUid } from "../../api/links.ts";
import type { Metagraph, MetagraphRow, RecentHistory, Seats } from "../../api/types.ts";
import { links } from "../../app/router.ts";
import {
  Amount,
  Badge,
  Hash,
  Named,
  namesOf,
  None,
  Percent,
  RoleBadge,
  Text,
  Trend,
  TREND_EPOCHS,
  UidLink,
  type Column,
} from "../../ui/index.ts";
import { PlaceBadge } from "../leaderboard/parts.tsx";
import { factorColumn } from "../marking/factor.tsx";
import { formatDecimal, hasMarking, isPenalised } from "../marking/status.ts";
import { SeatBadge } from "../network/seats.tsx";
import { incentiveNote, tracksByUid } from "../tracks/tracks.ts";

type Row = MetagraphRow;
type Fraction = "incentive" | "consensus" | "dividends" | "validator_trust";

const isValidator = (row: Row) => row.role === "validator";

/** A fraction that belongs to one role. The other role shows it only if it is not zero. */
function fraction(
  key: Fraction,
  role: string,
  label: string,
  help: string,
  hide: Column<Row>["hide"],
): Column<Row> {
  const applies = (row: Row) => row.role === role || row[key] > 0;
  return {
    key,
    label,
    help,
    hide,
    numeric: true,
    render: (row) => (applies(row) ? <Percent value={row[key]} /> : <None />),
    sortBy: (row) => (applies(row) ? row[key] : null),
  };
}

function Flags({ row, epoch }: { row: Row; epoch: number }) {
  if (!isValidator(row))
    return row.registered_at > 0 && row.immune_until > epoch ? <Badge>immune</Badge> : null;
  if (!row.permit) return <Badge tone="warn">no permit</Badge>;
  return row.active || epoch === 0 ? null : <Badge tone="warn">inactive</Badge>;
}

/** A phone has no room for the factor's column, so a factor that lowers the payout is flagged. */
function Penalty({ row: { marking } }: { row: Row }) {
  if (!marking || !isPenalised(marking)) return null;
  return (
    <span class="metagraph-penalty">
      <Badge tone="bad">factor {formatDecimal(marking.factor)}</Badge>
    </span>
  );
}

function Hotkeys({ row: { uid, hotkey }, linked, name }: { row: Row; linked?: string; name?: string }) {
  return (
    <>
      <Named hotkey={hotkey} name={name} what={`hotkey of uid ${uid}`} />
      {linked && (
        <div class="nowrap">
          <Hash value={linked} what={`linked hotkey of uid ${uid}`} />{" "}
          <span class="hint metagraph-linked">linked</span>
        </div>
      )}
    </>
  );
}

function identityColumns(snapshot: Metagraph, ownUid: number | null, seats?: Seats): Column<Row>[] {
  const { epoch } = snapshot;
  const linked = linkedByUid(snapshot);
  const names = namesOf(snapshot);
  return [
    { key: "uid", label: "Uid", render: (row) => <UidLink uid={row.uid} bare />, sortBy: (row) => row.uid },
    {
      key: "role",
      label: "Role",
      render: (row) => (
        <span class="metagraph-role">
          <RoleBadge role={row.role} />
          {row.uid === ownUid && <Badge tone="accent">this node</Badge>}
          <PlaceBadge uid={row.uid} />
          <Flags row={row} epoch={epoch} />
          <SeatBadge seat={seats?.seats.find(({ hotkey }) => hotkey === row.hotkey)} />
          <Penalty row={row} />
        </span>
      ),
      sortBy: (row) => row.role,
    },
    {
      key: "hotkey",
      label: "Hotkey",
      help: `The key that signs its work${linked.size > 0 ? ", and the Bittensor hotkey linked to it" : ""}`,
      hide: "phone",
      render: (row) => <Hotkeys row={row} linked={linked.get(row.uid)} name={names.get(row.hotkey)} />,
      sortBy: (row) => row.hotkey,
    },
    {
      key: "coldkey",
      label: "Coldkey",
      help: "The account that receives its rewards",
      hide: "tablet",
      render: (row) => <Hash value={row.coldkey} href={links.account(row.coldkey)} copy={false} />,
      sortBy: (row) => row.coldkey,
    },
  ];
}

function trackColumn(snapshot: Metagraph): Column<Row> {
  const tracks = tracksByUid(snapshot);
  return {
    key: "track",
    label: "Track",
    hide: "phone",
    render: ({ uid }) => (tracks.has(uid) ? <Text>{tracks.get(uid) ?? ""}</Text> : <None />),
    sortBy: ({ uid }) => tracks.get(uid) ?? null,
  };
}

function rankHelp(snapshot: Metagraph, isCompetition: boolean): string {
  if (isCompetition) return "Position on the leaderboard, once its trial has ended";
  if (snapshot.miner_tracks) return "Position on its track";
  return `Position among miners, by incentive${snapshot.standings ? " after the leader" : ""}`;
}

const figureColumns = (isMarked: boolean, snapshot: Metagraph, isCompetition: boolean): Column<Row>[] => [
  {
    key: "rank",
    label: "Rank",
    help: rankHelp(snapshot, isCompetition),
    numeric: true,
    ascending: true,
    hide: "phone",
    render: (row) => row.rank ?? <None />,
    sortBy: (row) => row.rank,
  },
  fraction(
    "incentive",
    "miner",
    "Incentive",
    incentiveNote(snapshot) ?? "Share of the miners' rewards",
    "phone",
  ),
  fraction("consensus", "miner", "Consensus", "The weight that a majority of stake supports", "tablet"),
  {
    key: "stake",
    label: "Stake",
    help: "In units, including delegations",
    numeric: true,
    hide: "phone",
    render: (row) =>
      isValidator(row) || Number(row.stake_rao) > 0 ? <Amount rao={row.stake_rao} decimals={2} /> : <None />,
    sortBy: (row) => BigInt(row.stake_rao),
  },
  fraction(
    "dividends",
    "validator",
    "Dividends",
    `Share of the validators' rewards${isMarked ? ", before the factor" : ""}`,
    "phone",
  ),
  ...(isMarked ? [factorColumn<Row>("phone")] : []),
  fraction(
    "validator_trust",
    "validator",
    "Trust",
    "Share of its weights left after clipping to consensus",
    "tablet",
  ),
];

const paidColumn = (decimals: number): Column<Row> => ({
  key: "paid",
  label: "Paid",
  help: "Units paid in the last epoch, including to delegators",
  numeric: true,
  render: (row) => <Amount rao={row.paid_rao} decimals={decimals} />,
  sortBy: (row) => BigInt(row.paid_rao),
});

/** Above this many uids, payouts are too small to tell apart with four decimals. */
const MANY_UIDS = 256;

/** The columns that can be sorted by. */
export const sortableColumns = (
  snapshot: Metagraph,
  ownUid: number | null,
  seats: Seats | undefined,
  isCompetition: boolean,
) => [
  ...identityColumns(snapshot, ownUid, seats),
  ...(snapshot.miner_tracks ? [trackColumn(snapshot)] : []),
  ...figureColumns(hasMarking(snapshot.rows), snapshot, isCompetition),
  paidColumn(snapshot.rows.length > MANY_UIDS ? 6 : 4),
];

export const trendColumn = (history: RecentHistory | undefined): Column<Row> => ({
  key: "trend",
  label: "Trend",
  help: `Incentive of a miner, or dividends of a validator, over the last ${TREND_EPOCHS} epochs`,
  numeric: true,
  render: (row) => <Trend row={row} history={history} />,
});
