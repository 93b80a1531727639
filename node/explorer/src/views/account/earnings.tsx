// What a coldkey's uids earn per day, and over which epochs that was measured.
import { useApi } from "../../api/hooks.ts";
import type { Earnings, EarningsSource } from "../../api/types.ts";
import {
  Amount,
  Card,
  formatDuration,
  Pager,
  Stat,
  Table,
  toUnits,
  UidLink,
  usePage,
  type Column,
} from "../../ui/index.ts";

const useEarnings = (coldkey: string) => useApi<Earnings>(`v1/accounts/${coldkey}/earnings`).data;

const measuredOver = ({ from, span_ms }: EarningsSource, to: number) =>
  `Epochs ${from} to ${to} (${formatDuration(span_ms)})`;

/** Renders nothing without a stored result to measure. */
export function PerDay({ coldkey, uid }: { coldkey: string; uid: number }) {
  const earnings = useEarnings(coldkey);
  const source = earnings?.sources.find((one) => one.uid === uid);
  if (!earnings || !source) return null;
  return (
    <Stat label="Earned per day" hint={measuredOver(source, earnings.epoch)}>
      <Amount rao={source.per_day_rao} decimals={toUnits(source.per_day_rao) < 1_000 ? 4 : 0} unit />
    </Stat>
  );
}

export function EarningsCard({ coldkey }: { coldkey: string }) {
  const earnings = useEarnings(coldkey);
  const [shown, paging] = usePage(earnings?.sources ?? [], 20, "earnings");
  if (!earnings || shown.length === 0) return null;
  const columns: Column<EarningsSource>[] = [
    { key: "uid", label: "Uid", render: ({ uid }) => (uid === null ? "Owner" : <UidLink uid={uid} bare />) },
    {
      key: "span",
      label: "Measured over",
      render: (source) => <span class="wrap">{measuredOver(source, earnings.epoch)}</span>,
    },
    {
      key: "paid",
      label: "Paid",
      numeric: true,
      hide: "phone",
      render: ({ paid_rao }) => <Amount rao={paid_rao} />,
    },
    {
      key: "day",
      label: "Per day",
      numeric: true,
      render: ({ per_day_rao }) => <Amount rao={per_day_rao} />,
    },
  ];
  return (
    <Card
      title="Earnings"
      hint="Recent pay in units, scaled to 24 hours; not a forecast. Rewards on delegated stake are left out."
    >
      <Table label="Earnings" columns={columns} rows={shown} rowKey={({ uid }) => uid ?? "owner"} />
      <Pager {...paging} />
    </Card>
  );
}
