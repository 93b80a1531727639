// What a validator's cross-marking factor means (docs/spec/marking.md).
import type { ResultRow } from "../../api/types.ts";
import { clean, FULL, plural } from "../../ui/format.ts";
import type { Tone } from "../../ui/layout.tsx";

export type Marking = NonNullable<ResultRow["marking"]>;
export type Measure = Marking["agreement"];
/** The part that a proof also gives. */
export type Factor = Pick<Marking, "status" | "factor">;

interface Status {
  label: string;
  meaning: string;
}

const STATUSES = new Map<string, Status>([
  ["warming_up", { label: "warming up", meaning: "A new validator’s factor is 1 until its warm-up ends." }],
  [
    "exempt",
    { label: "exempt", meaning: "A validator with a third of the active stake or more has factor 1." },
  ],
  [
    "suspended",
    { label: "suspended", meaning: "Half of the active stake would have factor 0, so every factor is 1." },
  ],
  ["observed", { label: "published only", meaning: "The factor is not applied, and changes no payout." }],
  ["enforced", { label: "applied", meaning: "The factor multiplies its dividends." }],
]);

/** A status of a later version is shown by its name. */
export const statusOf = ({ status }: Factor): Status =>
  STATUSES.get(status) ?? { label: clean(status), meaning: "" };

export const isApplied = ({ status }: Factor): boolean => status === "enforced";

/** Whether the factor lowers the validator's payout. */
export const isPenalised = (one: Factor | null | undefined): boolean =>
  !!one && isApplied(one) && one.factor < FULL;

export const toneOf = (one: Factor): Tone =>
  isPenalised(one) ? "bad" : one.factor < FULL ? "warn" : "neutral";

/** A factor or measure as the node's reasons give it: only 0 and 1 themselves read as "0" and "1". */
export function formatDecimal(fraction: number): string {
  if (fraction === 0 || fraction === FULL) return String(fraction / FULL);
  return Math.min(0.999, Math.max(0.001, fraction / FULL)).toFixed(3);
}

/** The lower of a measure's two values; null if both are unknown. */
export function standingOf({ as_author, as_marker }: Measure): number | null {
  const known = [as_author, as_marker].filter((value) => value !== null);
  return known.length > 0 ? Math.min(...known) : null;
}

export const isBelowFloor = (measure: Measure): boolean => (standingOf(measure) ?? FULL) < measure.floor;

export const MEASURES = [
  {
    key: "agreement",
    label: "Agreement",
    help: "How well its scores match other validators’ scores of the same answers",
  },
  { key: "coverage", label: "Coverage", help: "How much of its work could be compared" },
] as const;

export const hasMarking = (rows: readonly { marking: Marking | null }[]): boolean =>
  rows.some(({ marking }) => marking);

export const BEFORE_FACTOR = "Dividends are Yuma’s values, before the factor of cross-marking.";

/** What the factors of one epoch did to its payouts. */
export function summarise(all: readonly Factor[]): string {
  const low = all.filter(({ factor }) => factor < FULL).length;
  const some = `${plural(low, "validator has", "validators have")} a factor below 1`;
  if (all.some(isPenalised)) return `Factors are applied: ${some}. The others share what is withheld.`;
  if (low > 0) return `Factors are only published: ${some}, which changed no payout.`;
  const suspended = all.find(({ status }) => status === "suspended");
  return suspended ? statusOf(suspended).meaning : "Every factor is 1, so no payout changed.";
}
