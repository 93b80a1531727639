// A participant's figures over a range of epochs.
import { useApi, useBoard, useNode } from "../../api/hooks.ts";
import type { HistoryPoint, MetagraphRow, ParticipantHistory } from "../../api/types.ts";
import { useChoice } from "../../app/router.ts";
import {
  Async,
  Card,
  Empty,
  formatAmount,
  formatCount,
  formatPercent,
  FULL,
  Segmented,
  TimeChart,
  toUnits,
} from "../../ui/index.ts";
import { isCompetition } from "../leaderboard/contest.ts";
import { BEFORE_FACTOR, formatDecimal } from "../marking/status.ts";

const POINTS = 100;
const RANGES = ["100", "25", "1000", "all"] as const;
const OPTIONS = [
  { value: "25", label: "25 epochs" },
  { value: "100", label: "100" },
  { value: "1000", label: "1,000" },
  { value: "all", label: "All" },
] as const;

interface Measure {
  label: string;
  unit: string;
  read: (point: HistoryPoint) => number | null;
  format: (value: number) => string;
  stepped?: boolean;
}

const amount = (value: number) => `${formatAmount(BigInt(Math.round(value * 1e9)))} units`;

function fraction(
  label: string,
  unit: string,
  field: "incentive" | "dividends" | "consensus" | "validator_trust",
): Measure {
  return {
    label,
    unit,
    read: (point) => (point[field] / FULL) * 100,
    format: (value) => formatPercent(value / 100, value < 0.5 ? 3 : 2),
  };
}

const INCENTIVE = fraction("Incentive", "% of all incentive", "incentive");
const RANK: Measure = {
  label: "Rank",
  unit: "Rank by incentive",
  read: ({ rank }) => rank,
  format: formatCount,
  stepped: true,
};
const PAID: Measure = {
  label: "Paid",
  unit: "Units per epoch",
  read: ({ paid_rao }) => toUnits(paid_rao),
  format: amount,
};
const OF_MINERS = [INCENTIVE, RANK, fraction("Consensus weight", "% of all weight", "consensus"), PAID];
const OF_VALIDATORS: Measure[] = [
  fraction("Dividends", "% of validator rewards", "dividends"),
  {
    label: "Stake",
    unit: "Units",
    read: ({ stake_rao }) => (stake_rao === null ? null : toUnits(stake_rao)),
    format: amount,
    stepped: true,
  },
  fraction("Validator trust", "% of weight kept", "validator_trust"),
  PAID,
];

const FACTOR: Measure = {
  label: "Factor",
  unit: "Cross-marking factor",
  read: ({ factor }) => (factor == null ? null : factor / FULL),
  format: (value) => formatDecimal(Math.round(value * FULL)),
};

function Charts({ points, validator }: { points: HistoryPoint[]; validator: boolean }) {
  const earnsIncentive = points.some(({ incentive }) => incentive > 0);
  const isMarked = points.some(({ factor }) => factor != null);
  const extras = [...(isMarked ? [FACTOR] : []), ...(earnsIncentive ? [INCENTIVE] : [])];
  // Entries are ranked by their trials, so a rank by incentive would contradict the leaderboard.
  const ofMiners = isCompetition(useBoard()) ? OF_MINERS.filter((one) => one !== RANK) : OF_MINERS;
  const measures = validator ? [...OF_VALIDATORS, ...extras] : ofMiners;
  const epochs = points.map(({ epoch }) => epoch);
  return (
    <div class="grid-2">
      {measures.map((measure) => {
        const { label, unit, read, format, stepped } = measure;
        // A very large subnet has a rank for only some of the points.
        const known = measure === RANK ? points.filter(({ rank }) => rank !== null) : points;
        const series = [{ label, values: known.map(read), stepped, color: validator ? 2 : 1 } as const];
        return (
          <TimeChart
            key={label}
            label={label}
            epochs={known === points ? epochs : known.map(({ epoch }) => epoch)}
            series={series}
            unit={unit}
            format={format}
            rank={measure === RANK}
            height={180}
          />
        );
      })}
    </div>
  );
}

export function HistoryCard({ row, epoch }: { row: MetagraphRow; epoch: number }) {
  const [range, setRange] = useChoice("range", RANGES);
  const oldest = Math.max(1, useNode().first_epoch, row.registered_at);
  const from = range === "all" ? oldest : Math.max(oldest, epoch - Number(range) + 1);
  const path = `v1/participants/${row.uid}/history?from=${from}&to=${epoch}&points=${POINTS}`;
  const history = useApi<ParticipantHistory>(from <= epoch ? path : null, { live: false, keep: true });
  const validator = row.role === "validator";
  const step = history.data?.step ?? 1;
  const notes = [
    validator
      ? "Validators earn dividends, and have no rank."
      : "Miners earn incentive, and have no stake or dividends.",
    row.marking && BEFORE_FACTOR,
    step > 1 && `One epoch in ${formatCount(step)} is shown.`,
    from === oldest &&
      oldest > Math.max(1, row.registered_at) &&
      `This node has no results before epoch ${oldest}.`,
  ];
  const none = <Empty title="No history yet">The charts begin with its first certified epoch.</Empty>;
  return (
    <Card
      title="Over time"
      hint={notes.filter(Boolean).join(" ")}
      actions={<Segmented label="Range" options={OPTIONS} value={range} onChange={setRange} />}
    >
      {from > epoch ? (
        none
      ) : (
        <Async of={history} what="the history">
          {({ points }) => (points.length > 0 ? <Charts points={points} validator={validator} /> : none)}
        </Async>
      )}
    </Card>
  );
}
