// A validator's factor with its status, alone and as a column of a table.
import { Badge, None, type Column } from "../../ui/index.ts";
import "./marking.css";
import { formatDecimal, statusOf, toneOf, type Factor, type Marking } from "./status.ts";

/** A factor or measure, from 0 to 65535. */
export function Decimal({ value }: { value: number }) {
  return (
    <data class="number" value={value} title={`${value} of 65535`}>
      {formatDecimal(value)}
    </data>
  );
}

export function FactorWithStatus({ marking }: { marking: Factor }) {
  const { label, meaning } = statusOf(marking);
  return (
    <span class="factor">
      <Decimal value={marking.factor} />{" "}
      <span title={meaning}>
        <Badge tone={toneOf(marking)}>{label}</Badge>
      </span>
    </span>
  );
}

export function factorColumn<Row extends { marking: Marking | null }>(hide?: "phone"): Column<Row> {
  return {
    key: "factor",
    label: "Factor",
    help: "From cross-marking: 0 to 1. If it is applied, it multiplies the dividends",
    numeric: true,
    ascending: true,
    hide,
    render: ({ marking }) => (marking ? <FactorWithStatus marking={marking} /> : <None />),
    sortBy: ({ marking }) => marking?.factor ?? null,
  };
}
