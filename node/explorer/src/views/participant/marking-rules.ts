// How cross-marking changed a validator's payout, and what would restore its factor.
import type { ResultRow } from "../../api/types.ts";
import { FULL } from "../../ui/format.ts";
import {
  formatDecimal,
  isBelowFloor,
  isPenalised,
  standingOf,
  statusOf,
  type Marking,
  type Measure,
} from "../marking/status.ts";
import { present, type Finding } from "./finding.ts";

/** The step between Yuma's dividends and the payout. `rows` are all results of the epoch. */
export function factorStep(marking: Marking, rows: readonly ResultRow[]): Finding {
  const { label, meaning } = statusOf(marking);
  const effect = isPenalised(marking)
    ? " The other validators share what is withheld."
    : rows.some((row) => isPenalised(row.marking))
      ? " It receives a share of what is withheld from validators with a lower factor."
      : "";
  return {
    title: `Its cross-marking factor is ${formatDecimal(marking.factor)} (${label})`,
    text: meaning + effect,
    urgent: isPenalised(marking),
  };
}

function shortfall(name: string, measure: Measure, hint: string): Finding | undefined {
  if (!isBelowFloor(measure)) return undefined;
  const [standing, floor] = [standingOf(measure) ?? FULL, measure.floor].map(formatDecimal);
  return { title: `Raise its ${name} from ${standing} to the floor of ${floor}`, text: hint, urgent: true };
}

/** Given whatever the status, so that an operator can act before the factor is applied. */
export const factorAdvice = ({ agreement, coverage }: Marking): Finding[] =>
  present([
    shortfall(
      "agreement",
      agreement,
      "Other validators give the same answers different scores. Check that it runs the subnet’s scorer, with the same version and data.",
    ),
    shortfall(
      "coverage",
      coverage,
      "Too few of its scores could be compared. Check that its scorer finishes in time, and that it receives the miners’ answers and the other validators’ tasks.",
    ),
  ]);
