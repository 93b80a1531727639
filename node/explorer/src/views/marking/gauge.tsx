// Agreement or coverage as bars from 0 to 1, against the floor and the standard.
import { classes, FULL } from "../../ui/index.ts";
import { Decimal } from "./factor.tsx";
import "./marking.css";
import { formatDecimal, type Measure } from "./status.ts";

const at = (fraction: number) => `${(Math.min(fraction, FULL) / FULL) * 100}%`;

/** One value of a measure. The bar is decorative, because its number is beside it. */
export function Gauge({ value, measure }: { value: number | null; measure: Measure }) {
  return (
    <span class={classes("gauge", value !== null && value < measure.floor && "gauge-low")}>
      <span class="gauge-track">
        <span class="gauge-fill" style={{ width: at(value ?? 0) }} />
        <span class="gauge-floor" style={{ left: at(measure.floor) }} />
        <span class="gauge-standard" style={{ left: at(measure.standard) }} />
      </span>
      {value === null ? <span class="muted">unknown</span> : <Decimal value={value} />}
    </span>
  );
}

export function GaugeLegend({ label, measure }: { label?: string; measure: Measure }) {
  return (
    <p class="gauge-legend">
      {label && <strong>{label} </strong>}
      <span>
        <span class="gauge-floor" /> Floor {formatDecimal(measure.floor)}{" "}
      </span>
      <span>
        <span class="gauge-standard" /> Standard {formatDecimal(measure.standard)}
      </span>
    </p>
  );
}

export const SCALE =
  "The standard is the median of the validators, or the subnet’s minimum. The factor is 1 down to the floor, and 0 at twice the floor’s distance from the standard.";
