// The parts of an account's holdings.
import { createContext, type ComponentChildren } from "preact";
import { useContext } from "preact/hooks";
import type { Account, Delegation, MetagraphRow, Rao, Unbonding, Waiting } from "../../api/types.ts";
import { useCountdown } from "../../api/condition.ts";
import { setQuery } from "../../app/router.ts";
import {
  Amount,
  Card,
  Named,
  NAMES_NOTE,
  Pager,
  Percent,
  RoleBadge,
  Table,
  UidLink,
  useNames,
  usePage,
  type Column,
} from "../../ui/index.ts";

const Names = createContext<ReadonlyMap<string, string>>(new Map());

function Hotkey({ hotkey }: { hotkey: string }) {
  return <Named hotkey={hotkey} name={useContext(Names).get(hotkey)} what="hotkey" />;
}

const UID: Column<{ uid: number }> = {
  key: "uid",
  label: "Uid",
  render: ({ uid }) => <UidLink uid={uid} bare />,
};
const HOTKEY: Column<{ hotkey: string }> = {
  key: "hotkey",
  label: "Hotkey",
  hide: "phone",
  render: ({ hotkey }) => <Hotkey hotkey={hotkey} />,
};
const AMOUNT: Column<{ amount_rao: Rao }> = {
  key: "amount",
  label: "Amount (units)",
  numeric: true,
  render: ({ amount_rao }) => <Amount rao={amount_rao} />,
};

export const ownStake = (row: MetagraphRow): bigint => BigInt(row.stake_rao) - BigInt(row.delegated_rao);

function Due({ epoch }: { epoch: number }) {
  return (
    <>
      Epoch {epoch}
      <span class="muted">{useCountdown()(epoch)}</span>
    </>
  );
}

const PARTICIPANTS: Column<MetagraphRow>[] = [
  UID,
  { key: "role", label: "Role", render: ({ role }) => <RoleBadge role={role} /> },
  HOTKEY,
  { key: "stake", label: "Own stake", numeric: true, render: (row) => <Amount rao={ownStake(row)} /> },
  {
    key: "delegated",
    label: "Delegated to it",
    numeric: true,
    hide: "tablet",
    render: (row) => <Amount rao={row.delegated_rao} />,
  },
  { key: "paid", label: "Last paid", numeric: true, render: (row) => <Amount rao={row.paid_rao} /> },
];
const DELEGATIONS: Column<Delegation>[] = [
  UID,
  HOTKEY,
  { key: "take", label: "Validator’s take", numeric: true, render: ({ take }) => <Percent value={take} /> },
  AMOUNT,
];
const QUEUED: Column<Waiting>[] = [
  UID,
  HOTKEY,
  { key: "due", label: "Complete by", render: ({ moved_by }) => <Due epoch={moved_by} /> },
  AMOUNT,
];
const UNBONDING: Column<Unbonding>[] = [
  { key: "due", label: "Released", render: ({ release_epoch }) => <Due epoch={release_epoch} /> },
  HOTKEY,
  AMOUNT,
];

interface PartProps<Row> {
  title: string;
  hint: string;
  columns: Column<Row>[];
  rows: Row[];
  actions?: ComponentChildren;
}

/** Renders nothing without rows or actions. */
function Part<Row extends { hotkey: string }>({ title, hint, columns, rows, actions }: PartProps<Row>) {
  const [shown, paging] = usePage(rows, 20, title.toLowerCase().replace(/ .*/, ""));
  const names = useContext(Names);
  if (rows.length === 0 && !actions) return null;
  return (
    <Card title={title} hint={hint} actions={actions}>
      <Table label={title} columns={columns} rows={shown} rowKey={(_, index) => index} />
      <Pager {...paging} />
      {shown.some(({ hotkey }) => names.has(hotkey)) && <p class="hint hide-phone">{NAMES_NOTE}</p>}
    </Card>
  );
}

/** `from` is the first release epoch of the unbonding amounts. */
export function Parts({ account, from }: { account: Account; from: number }) {
  const next = account.unbonding_next;
  const jump = (label: string, epoch: number | null) => (
    <button
      key={label}
      type="button"
      class="button"
      onClick={() => setQuery({ from: epoch, unbonding: null })}
    >
      {label}
    </button>
  );
  const releases = (from > 0 || next !== null) && [
    from > 0 && jump("First releases", null),
    next !== null && jump("Later releases", next),
  ];
  return (
    <Names.Provider value={useNames()}>
      <Part
        title="Participants"
        hint="The miners and validators that this coldkey owns. Amounts are in units."
        columns={PARTICIPANTS}
        rows={account.participants}
      />
      <Part
        title="Delegations"
        hint="Stake on other owners’ validators."
        columns={DELEGATIONS}
        rows={account.delegations}
      />
      <Part
        title="Entering stake"
        hint="Queued to become stake; only so much may move in one epoch."
        columns={QUEUED}
        rows={account.entering}
      />
      <Part
        title="Leaving stake"
        hint="Queued to unbond. It counts as stake until then."
        columns={QUEUED}
        rows={account.leaving}
      />
      <Part
        title="Unbonding"
        hint="Locked, and still slashable, until it returns to the balance."
        columns={UNBONDING}
        rows={account.unbonding}
        actions={releases}
      />
    </Names.Provider>
  );
}
