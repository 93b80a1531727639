// What accompanies the heat map: readout, legend, overview and table.
import { useMemo, useState } from "preact/hooks";
import type { ResultRow } from "../../api/types.ts";
import { Badge, formatCount, formatPercent, Table, UidLink, type Column } from "../../ui/index.ts";
import { Shades } from "./heat-grid.tsx";
import { overviewPaths, SHADES } from "./heat-layout.ts";
import { clippedPart, formatShare, shareOf, verdict, type Matrix, type Validator } from "./matrix.ts";

export function Readout({ validator, target }: { validator: Validator; target: ResultRow }) {
  const clipped = clippedPart(validator, target);
  return (
    <span>
      Validator <UidLink uid={validator.result.uid} /> ({formatPercent(validator.influence, 1)} of active
      stake) gave <UidLink uid={target.uid} /> a weight of{" "}
      <strong>{formatShare(shareOf(validator, target))}</strong>; consensus is{" "}
      <strong>{formatShare(target.consensus)}</strong>.{" "}
      <Badge tone={clipped > 0 ? "warn" : "neutral"}>
        {clipped > 0 && validator.influence > 0
          ? `Clipped by ${formatShare(clipped)}`
          : verdict(validator, target)}
      </Badge>
    </span>
  );
}

export function Legend({ top, capped }: { top: number; capped: boolean }) {
  return (
    <div class="heat-legend">
      <span>
        Weight: 0%
        <svg width={(SHADES + 1) * 16} height="12" aria-hidden="true">
          {Array.from({ length: SHADES + 1 }, (_, shade) => (
            <rect class={`heat-${shade}`} x={shade * 16} width="15" height="12" />
          ))}
        </svg>
        {formatShare(top)}
        {capped && " or more"}
      </span>
      <span>
        <svg width="16" height="16" aria-hidden="true">
          <rect class="heat-2" width="16" height="16" />
          <path class="heat-clip" d="M15.5 .5v10l-10-10z" />
        </svg>
        Above consensus, so clipped
      </span>
      <span>
        <svg width="16" height="16" aria-hidden="true">
          <rect class="heat-2" width="16" height="16" />
          <circle class="heat-median" cx="8" cy="8" r="3" />
        </svg>
        Sets the consensus
      </span>
      <span>
        <svg width="16" height="16" aria-hidden="true">
          <rect class="heat-consensus" x="1" y="1" width="14" height="14" />
        </svg>
        Consensus: the stake-weighted median
      </span>
    </div>
  );
}

interface OverviewProps {
  matrix: Matrix;
  top: number;
  first: number;
  shown: number;
  onMove: (first: number) => void;
}

/** The whole matrix at a small scale, with a slider that moves the visible part. */
export function Overview({ matrix, top, first, shown, onMove }: OverviewProps) {
  const { columns, paths } = useMemo(() => overviewPaths(matrix, top, 256), [matrix, top]);
  const all = matrix.targets.length;
  const range = `Columns ${formatCount(first + 1)} to ${formatCount(first + shown)} of ${formatCount(all)}`;
  return (
    <div class="heat-overview">
      <div>
        <svg
          viewBox={`0 0 ${columns} ${matrix.validators.length}`}
          preserveAspectRatio="none"
          aria-hidden="true"
        >
          <Shades paths={paths} />
        </svg>
        <span
          class="heat-window"
          style={{ left: `${(first / all) * 100}%`, width: `${(shown / all) * 100}%` }}
        />
        <input
          type="range"
          aria-label="Visible columns"
          aria-valuetext={range}
          min={0}
          max={all - shown}
          value={first}
          onInput={(event) => onMove(Number(event.currentTarget.value))}
        />
      </div>
      <p class="hint">{range}. Drag along the overview to see others.</p>
    </div>
  );
}

function validatorColumn(validator: Validator): Column<ResultRow> {
  return {
    key: String(validator.result.uid),
    label: `From uid ${validator.result.uid}`,
    numeric: true,
    render: (target) =>
      formatShare(shareOf(validator, target)) + (clippedPart(validator, target) > 0 ? " (clipped)" : ""),
  };
}

export function MatrixTable({ validators, targets }: Matrix) {
  const [open, setOpen] = useState(false);
  const columns: Column<ResultRow>[] = [
    { key: "uid", label: "To uid", render: ({ uid }) => <UidLink uid={uid} bare /> },
    {
      key: "consensus",
      label: "Consensus",
      numeric: true,
      render: ({ consensus }) => formatShare(consensus),
    },
    ...validators.map(validatorColumn),
  ];
  return (
    <details class="chart-table" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Show as a table</summary>
      {open && <Table label="Weights" columns={columns} rows={targets} rowKey={({ uid }) => uid} />}
    </details>
  );
}
