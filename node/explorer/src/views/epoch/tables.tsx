// An epoch's payouts, operations and evidence.
import type { EpochDetail, Offence, OperationOutcome, ResultRow } from "../../api/types.ts";
import { href, links, setQuery, useParam } from "../../app/router.ts";
import {
  Amount,
  Card,
  Empty,
  EpochLink,
  Hash,
  None,
  Pager,
  Percent,
  RoleBadge,
  sortRows,
  Table,
  Text,
  UidLink,
  usePage,
  useSort,
  type Column,
} from "../../ui/index.ts";
import { CHALLENGER, LEADER } from "../leaderboard/contest.ts";
import { LabelBadge } from "../leaderboard/parts.tsx";
import { factorColumn } from "../marking/factor.tsx";
import { BEFORE_FACTOR, hasMarking } from "../marking/status.ts";
import { operationName, Outcome, Signer } from "../operation/parts.tsx";
import { allStandings, incentiveNote } from "../tracks/tracks.ts";
import { shareDecimals, validates } from "./matrix.ts";

type Share = "incentive" | "consensus" | "dividends" | "validator_trust";

function shareColumn(
  key: Share,
  label: string,
  ofValidators: boolean,
  hide: "phone" | "tablet",
): Column<ResultRow> {
  const render = (row: ResultRow) =>
    row[key] > 0 || validates(row) === ofValidators ? (
      <Percent value={row[key]} decimals={shareDecimals(row[key])} />
    ) : (
      <None />
    );
  return { key, label, numeric: true, hide, sortBy: (row) => row[key], render };
}

const role = (row: ResultRow) => (validates(row) ? "validator" : "miner");

function payoutColumns(detail: EpochDetail): Column<ResultRow>[] {
  const { epoch, rows } = detail;
  const standings = allStandings(detail);
  const place = ({ uid }: ResultRow) => {
    if (standings.some(({ leader }) => leader?.uid === uid)) return LEADER;
    return standings.some(({ challenger }) => challenger?.uid === uid) ? CHALLENGER : undefined;
  };
  return [
    { key: "uid", label: "Uid", sortBy: ({ uid }) => uid, render: ({ uid }) => <UidLink uid={uid} bare /> },
    {
      key: "role",
      label: "Role",
      sortBy: role,
      render: (row) => (
        <span class="row">
          <RoleBadge role={role(row)} />
          <LabelBadge label={place(row)} />
        </span>
      ),
    },
    {
      key: "coldkey",
      label: "Paid to",
      hide: "tablet",
      render: ({ coldkey }) => <Hash value={coldkey} href={links.account(coldkey)} copy={false} />,
    },
    shareColumn("consensus", "Consensus", false, "tablet"),
    shareColumn("incentive", "Incentive", false, "phone"),
    shareColumn("validator_trust", "Validator trust", true, "tablet"),
    shareColumn("dividends", "Dividends", true, "phone"),
    ...(hasMarking(rows) ? [factorColumn<ResultRow>("phone")] : []),
    {
      key: "paid",
      label: "Paid (units)",
      numeric: true,
      sortBy: (row) => BigInt(row.paid_rao),
      render: (row) => <Amount rao={row.paid_rao} />,
    },
    {
      key: "proof",
      label: "Proof",
      numeric: true,
      render: ({ uid, hotkey }) => (
        <a href={links.verify(epoch, hotkey)} aria-label={`Verify the payout of uid ${uid}`}>
          Verify
        </a>
      ),
    },
  ];
}

const PAYOUTS_PAGE = 16;

const matches = ({ uid, hotkey, coldkey }: ResultRow, text: string) =>
  /^\d+$/.test(text) ? uid === Number(text) : hotkey.includes(text) || coldkey.includes(text);

export function PayoutsCard({ detail }: { detail: EpochDetail }) {
  const columns = payoutColumns(detail);
  const [sort, setSort] = useSort(columns, { key: "paid", descending: true });
  const [filter] = useParam("q");
  const matching = detail.rows.filter((row) => matches(row, filter.trim()));
  const [shown, paging] = usePage(sortRows(matching, columns, sort), PAYOUTS_PAGE);
  const search = (detail.rows.length > PAYOUTS_PAGE || filter !== "") && (
    <input
      type="search"
      aria-label="Filter payouts"
      placeholder="Uid or address"
      value={filter}
      onInput={(event) => setQuery({ q: event.currentTarget.value, page: null })}
    />
  );
  const hint = `A validator’s amount includes its delegators’ part. ${incentiveNote(detail) ?? ""}`.trimEnd();
  return (
    <Card title="Payouts" hint={hasMarking(detail.rows) ? `${hint} ${BEFORE_FACTOR}` : hint} actions={search}>
      <Table
        label="Payouts"
        columns={columns}
        rows={shown}
        rowKey={({ uid }) => uid}
        sort={sort}
        onSort={setSort}
      />
      {shown.length === 0 && (
        <Empty title="No payout matches">Enter a uid, or a part of a hotkey or coldkey.</Empty>
      )}
      <Pager {...paging} />
    </Card>
  );
}

const Pruned = () => (
  <Empty title="Pruned from this node">An archive node has the items of this epoch.</Empty>
);

export function OperationsCard({ detail }: { detail: EpochDetail }) {
  const [shown, paging] = usePage(detail.operations, 10, "operations");
  const columns: Column<OperationOutcome>[] = [
    {
      key: "id",
      label: "Id",
      render: ({ id }) => <Hash value={id} href={links.operation(id)} copy={false} />,
    },
    { key: "operation", label: "Operation", render: ({ operation }) => operationName(operation) },
    {
      key: "signer",
      label: "Signer",
      hide: "phone",
      render: (row) => <Signer operation={row} rows={detail.rows} />,
    },
    { key: "outcome", label: "Outcome", render: ({ outcome }) => <Outcome outcome={outcome} /> },
  ];
  const none = detail.items_kept ? (
    <Empty title="No operations">Nobody registered, staked or transferred in this epoch.</Empty>
  ) : (
    <Pruned />
  );
  return (
    <Card title="Operations">
      {shown.length === 0 ? (
        none
      ) : (
        <Table label="Operations" columns={columns} rows={shown} rowKey={({ id }) => id} />
      )}
      <Pager {...paging} />
    </Card>
  );
}

const SLASHED_KINDS = ["vote", "proposal"];

const EVIDENCE: Column<Offence>[] = [
  {
    key: "offender",
    label: "Offender",
    render: ({ offender }) => (
      <Hash value={offender} what="hotkey" href={href(`/uid/${encodeURIComponent(offender)}`)} />
    ),
  },
  { key: "kind", label: "Conflicting", render: ({ kind }) => <Text>{kind.replaceAll("_", " ")}</Text> },
  { key: "epoch", label: "Epoch", render: ({ epoch }) => <EpochLink epoch={epoch} bare /> },
  {
    key: "penalty",
    label: "Penalty",
    render: ({ kind }) => (SLASHED_KINDS.includes(kind) ? "Stake slashed" : "Dividends forfeited"),
  },
];

export function EvidenceCard({ detail }: { detail: EpochDetail }) {
  const [shown, paging] = usePage(detail.evidence, 10, "evidence");
  const none = detail.items_kept ? (
    <Empty title="No evidence">This epoch proves no case of a validator signing conflicting messages.</Empty>
  ) : (
    <Pruned />
  );
  return (
    <Card title="Evidence">
      {shown.length === 0 ? (
        none
      ) : (
        <Table label="Evidence" columns={EVIDENCE} rows={shown} rowKey={(_, index) => index} />
      )}
      <Pager {...paging} />
    </Card>
  );
}
