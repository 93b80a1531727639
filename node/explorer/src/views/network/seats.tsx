// Which validators have a seat in the committee.
import { useOptional } from "../../api/hooks.ts";
import type { Seat, Seats } from "../../api/types.ts";
import {
  Amount,
  Badge,
  Card,
  EpochLink,
  Named,
  NAMES_NOTE,
  None,
  Pager,
  plural,
  Table,
  UidLink,
  useNames,
  usePage,
  type Column,
} from "../../ui/index.ts";

/** Undefined while loading, and in a subnet where every validator keeps its seat. */
export function useSeats(): Seats | undefined {
  const { data } = useOptional<Seats>("v1/seats");
  return data && (data.absence_epochs > 0 || data.approval) ? data : undefined;
}

/** Renders nothing unless absence or admission keeps a validator from its seat. */
export function SeatBadge({ seat }: { seat: Seat | undefined }) {
  if (seat && !seat.admitted) return <Badge tone="accent">awaiting admission</Badge>;
  return seat?.absent ? <Badge tone="warn">unseated</Badge> : null;
}

export function SeatState({ seat }: { seat: Seat }) {
  if (seat.admitted && seat.seated) return <Badge tone="ok">seated</Badge>;
  if (seat.admitted && !seat.absent) return <Badge>no permit</Badge>;
  return (
    <>
      <SeatBadge seat={seat} />
      {!seat.admitted && (
        <div class="hint">
          <Amount rao={seat.approvals_rao} decimals={2} unit /> approve
        </div>
      )}
    </>
  );
}

export function Heartbeat({ seat: { last_heard } }: { seat: Seat }) {
  return last_heard === null ? <>None yet</> : <EpochLink epoch={last_heard} />;
}

function Rows({ all }: { all: Seats }) {
  const names = useNames();
  const hasSeat = (seat: Seat) => Number(seat.seated && seat.admitted);
  const [shown, paging] = usePage(
    [...all.seats].sort((a, b) => hasSeat(a) - hasSeat(b)),
    20,
    "seats",
  );
  const heartbeats: Column<Seat>[] = [
    { key: "heard", label: "Last heartbeat", render: (seat) => <Heartbeat seat={seat} /> },
    {
      key: "loses",
      label: "Seat lasts until",
      help: "The epoch in which it loses its seat, unless it sends another heartbeat",
      hide: "tablet",
      render: ({ loses_seat_in_epoch: epoch }) => (epoch === null ? <None /> : `epoch ${epoch}`),
    },
  ];
  const columns: Column<Seat>[] = [
    { key: "uid", label: "Uid", render: ({ uid }) => <UidLink uid={uid} bare /> },
    {
      key: "hotkey",
      label: "Hotkey",
      hide: "phone",
      render: ({ hotkey }) => <Named hotkey={hotkey} name={names.get(hotkey)} />,
    },
    { key: "seat", label: "Seat", render: (seat) => <SeatState seat={seat} /> },
    ...(all.absence_epochs > 0 ? heartbeats : []),
    {
      key: "stake",
      label: "Stake (units)",
      numeric: true,
      hide: "phone",
      render: ({ stake_rao }) => <Amount rao={stake_rao} decimals={2} />,
    },
  ];
  return (
    <>
      <Table label="Seats" columns={columns} rows={shown} rowKey={({ uid }) => uid} />
      <Pager {...paging} />
      {shown.some(({ hotkey }) => names.has(hotkey)) && <p class="hint hide-phone">{NAMES_NOTE}</p>}
    </>
  );
}

export function SeatsCard() {
  const all = useSeats();
  if (!all) return null;
  const rules = [
    `As of epoch ${all.epoch}.`,
    all.absence_epochs > 0 &&
      `A validator can lose its seat after ${plural(all.absence_epochs, "epoch")} without a heartbeat, and regains it with the next one.`,
    all.approval && "A new validator needs the approval of over two thirds of the committee’s stake.",
  ];
  return (
    <Card title="Seats" hint={rules.filter(Boolean).join(" ")}>
      <Rows all={all} />
    </Card>
  );
}
