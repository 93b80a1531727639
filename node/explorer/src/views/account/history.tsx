// An account's payments and operations. `?to=N` names the newest epoch of an older range.
import { useMemo } from "preact/hooks";
import { get } from "../../api/client.ts";
import { useLoad } from "../../api/hooks.ts";
import type { AccountHistory, AccountOperation, AccountPayment } from "../../api/types.ts";
import { links, parseIndex, setQuery, useQuery } from "../../app/router.ts";
import {
  Ago,
  Amount,
  Async,
  Card,
  Empty,
  EpochLink,
  Hash,
  None,
  Pager,
  Table,
  usePage,
  type Column,
} from "../../ui/index.ts";
import { Moved, operationName, Outcome } from "../operation/parts.tsx";

const PAGE_SIZE = 10;
/** A page that has grown to this many epochs is loaded afresh. */
const EPOCHS_MAX = 2_000;

const WHEN: Column<{ epoch: number; time: number }>[] = [
  { key: "epoch", label: "Epoch", render: ({ epoch }) => <EpochLink epoch={epoch} bare /> },
  { key: "time", label: "Time", hide: "phone", render: ({ time }) => <Ago time={time} /> },
];

const PAYMENTS: Column<AccountPayment>[] = [
  ...WHEN,
  {
    key: "uids",
    label: "For uid",
    render: ({ uids }) => (uids.length > 0 ? <span class="wrap">{uids.join(", ")}</span> : <None />),
  },
  { key: "amount", label: "Units", numeric: true, render: ({ amount_rao }) => <Amount rao={amount_rao} /> },
];

function What({ row, coldkey }: { row: AccountOperation; coldkey: string }) {
  const isTransfer = row.operation === "transfer";
  const isOwn = row.signer === coldkey;
  const other = isOwn ? row.target : row.signer;
  return (
    <span class="wrap">
      <a href={links.operation(row.id)}>{operationName(row.operation)}</a>{" "}
      {other && (
        <>
          {isOwn ? (isTransfer ? "to" : "for") : "from"}{" "}
          <Hash value={other} href={links.account(other)} copy={false} />
        </>
      )}
    </span>
  );
}

const operationColumns = (coldkey: string): Column<AccountOperation>[] => [
  ...WHEN,
  { key: "operation", label: "Operation", render: (row) => <What row={row} coldkey={coldkey} /> },
  { key: "outcome", label: "Outcome", render: ({ outcome }) => <Outcome outcome={outcome} /> },
  {
    key: "amount",
    label: "Units",
    numeric: true,
    render: ({ amount_rao, outcome }) =>
      amount_rao === null ? <None /> : <Moved rao={amount_rao} outcome={outcome} />,
  },
];

function Operations({ page, coldkey }: { page: AccountHistory; coldkey: string }) {
  const [shown, paging] = usePage(page.operations, PAGE_SIZE, "operations");
  const first = Math.max(page.from, page.operations_from);
  return (
    <>
      <h3>Operations</h3>
      {shown.length > 0 ? (
        <Table
          label="Operations"
          columns={operationColumns(coldkey)}
          rows={shown}
          rowKey={({ epoch, id }) => `${epoch} ${id}`}
        />
      ) : (
        first <= page.to && <p class="muted">{`None in epochs ${first} to ${page.to}.`}</p>
      )}
      <Pager {...paging} />
      {first > page.from && (
        <p class="hint">Operations before epoch {first} are unknown, because this node has pruned them.</p>
      )}
    </>
  );
}

function Payments({ page }: { page: AccountHistory }) {
  const [shown, paging] = usePage(page.payments, PAGE_SIZE, "payments");
  return (
    <>
      <h3>Payments</h3>
      {shown.length > 0 ? (
        <Table label="Payments" columns={PAYMENTS} rows={shown} rowKey={({ epoch }) => epoch} />
      ) : (
        <p class="muted">{`None in epochs ${page.from} to ${page.to}.`}</p>
      )}
      <Pager {...paging} />
      <p class="hint">
        Rewards on delegated stake are not listed.
        {page.next === null &&
          page.results_from > 1 &&
          ` This node keeps nothing before epoch ${page.results_from}; an archive node may.`}
      </p>
    </>
  );
}

/** A page costs the node up to 1,000 epochs of reading, so later loads ask only for the new ones. */
function follower(path: string) {
  let shown: AccountHistory | undefined;
  return async (signal: AbortSignal) => {
    if (shown && shown.to - shown.from < EPOCHS_MAX) {
      const { from, to, operations, payments } = await get<AccountHistory>(
        `${path}?from=${shown.to + 1}`,
        signal,
      );
      if (from === shown.to + 1) {
        operations.push(...shown.operations);
        payments.push(...shown.payments);
        return (shown = { ...shown, to, operations, payments });
      }
    }
    return (shown = await get<AccountHistory>(path, signal));
  };
}

export function HistoryCard({ coldkey }: { coldkey: string }) {
  const to = parseIndex(useQuery().get("to"));
  const path = `v1/accounts/${coldkey}/history${to === null ? "" : `?to=${to}`}`;
  const load = useMemo(() => follower(path), [path]);
  const history = useLoad(path, load, { live: to === null });
  const { data } = history;
  const jump = (label: string, epoch: number | null) => (
    <button
      key={label}
      type="button"
      class="button"
      onClick={() => setQuery({ to: epoch, payments: null, operations: null })}
    >
      {label}
    </button>
  );
  return (
    <Card
      title="History"
      hint={data && data.from <= data.to && `Epochs ${data.from} to ${data.to}`}
      actions={[to !== null && jump("Newest", null), data?.next != null && jump("Older", data.next)]}
    >
      <Async of={history} what="the history">
        {(page) =>
          page.from > page.to ? (
            <Empty title="No history on this node">It has the result of no epoch yet.</Empty>
          ) : (
            <>
              <Operations page={page} coldkey={coldkey} />
              <Payments page={page} />
            </>
          )
        }
      </Async>
    </Card>
  );
}
