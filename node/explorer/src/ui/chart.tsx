// A line chart over epochs, with a readout and a table of the same values.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { token, useTheme } from "../app/theme.ts";
import type { SeriesColor } from "./graphics.tsx";
import { Empty } from "./states.tsx";
import { Table, type Column } from "./table.tsx";
import { None } from "./values.tsx";

export interface Series {
  label: string;
  values: readonly (number | null)[];
  color?: SeriesColor;
  /** For values that hold until the next change, such as a rank. */
  stepped?: boolean;
}

interface ChartProps {
  /** The chart's accessible name. */
  label: string;
  /** Ascending. */
  epochs: readonly number[];
  series: readonly Series[];
  /** The title of the vertical axis, such as "% of miner rewards". */
  unit: string;
  /** Formats a value for the readout and the table. */
  format: (value: number) => string;
  /** Whole numbers with 1 at the top. */
  rank?: boolean;
  /** Fits the vertical axis to the values, within these bounds, instead of starting it at 0. */
  zoom?: [lowest: number, highest: number];
  /** The indexes of the points that the line does not join to the point before. */
  breaks?: readonly number[];
  /** More about each point, for the readout and the table. */
  note?: { label: string; render: (index: number) => ComponentChildren };
  height?: number;
}

/** Series differ in dash as well as in colour. */
const DASHES = [[], [6, 4], [2, 3]];
const WHOLE_STEPS = Array.from({ length: 12 }, (_, power) =>
  [1, 2, 5].map((step) => step * 10 ** power),
).flat();
const tickFormat = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 4 });

const colorOf = (series: Series, index: number) => series.color ?? (index % 5) + 1;

function axis(label: string, options: uPlot.Axis): uPlot.Axis {
  const font = `12px ${token("--font")}`;
  const grid = { stroke: token("--line"), width: 1 };
  return {
    label,
    font,
    labelFont: font,
    labelSize: 18,
    stroke: token("--muted"),
    grid,
    ticks: { show: false },
    ...options,
  };
}

function line(series: Series, index: number, filled: boolean): uPlot.Series {
  const stroke = token(`--series-${colorOf(series, index)}`);
  return {
    stroke,
    width: 2,
    fill: filled ? `${stroke}1c` : undefined,
    dash: DASHES[index % DASHES.length]?.map((length) => length * devicePixelRatio),
    paths: series.stepped ? uPlot.paths.stepped?.({ align: 1 }) : undefined,
    points: { size: 5, fill: stroke, space: 24 },
  };
}

function verticalScale({ rank, zoom }: Pick<ChartProps, "rank" | "zoom">): uPlot.Scale {
  if (rank) return { dir: -1, range: (_, __, max) => [0.7, Math.max(2, max) + 0.3] };
  if (!zoom) return { range: (_, min, max) => [Math.min(0, min), max > 0 ? max * 1.1 : 1] };
  return {
    range: (_, min, max) => {
      // The least margin keeps noise from looking like progress.
      const margin = Math.max((max - min) * 0.2, Math.abs(max) * 0.05) || 1;
      return [Math.max(zoom[0], min < 0 ? -Infinity : 0, min - margin), Math.min(zoom[1], max + margin)];
    },
  };
}

/** The index of the point in each of the plot's slots. A break has an empty slot before its point. */
const slotsOf = ({ epochs, breaks }: ChartProps) =>
  epochs.flatMap((epoch, index) => [
    ...(breaks?.includes(index) ? [{ index, x: epoch - 0.5, isGap: true }] : []),
    { index, x: epoch, isGap: false },
  ]);

function plotOptions({ series, unit, rank, zoom }: ChartProps): Omit<uPlot.Options, "width" | "height"> {
  return {
    legend: { show: false },
    cursor: {
      y: false,
      drag: { x: false, y: false },
      // A step belongs to the point at its left, even where the next one is nearer.
      dataIdx: ({ data }, _, nearest, x) =>
        series[0]?.stepped && nearest > 0 && (data[0][nearest] ?? 0) > Math.round(x) ? nearest - 1 : nearest,
    },
    padding: [10, 18, 0, 0],
    scales: {
      x: { time: false, range: (_, min, max) => (min === max ? [min - 1, max + 1] : [min, max]) },
      y: verticalScale({ rank, zoom }),
    },
    axes: [
      axis("Epoch", {
        incrs: WHOLE_STEPS,
        size: 26,
        space: 64,
        grid: { show: false },
        values: (_, ticks) => ticks,
      }),
      axis(unit, {
        ...(rank && { incrs: WHOLE_STEPS }),
        size: 48,
        values: (_, ticks) => ticks.map((tick) => tickFormat.format(tick)),
      }),
    ],
    series: [{}, ...series.map((one, index) => line(one, index, series.length === 1 && !rank))],
  };
}

function Plot({ onPoint, ...props }: ChartProps & { onPoint: (index: number | null) => void }) {
  const { label, epochs, series, unit, rank, height = 220 } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const slots = useRef(slotsOf(props));
  slots.current = slotsOf(props);
  const data = [
    slots.current.map(({ x }) => x),
    ...series.map(({ values }) => slots.current.map(({ index, isGap }) => (isGap ? null : values[index]))),
  ] as uPlot.AlignedData;
  const shape = JSON.stringify(series.map(({ label, color, stepped }) => [label, color, stepped]));

  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return;
    const size = () => ({ width: element.clientWidth, height });
    const hooks = {
      setCursor: [({ cursor }: uPlot) => onPoint(slots.current[cursor.idxs?.[1] ?? -1]?.index ?? null)],
    };
    const chart = (plot.current = new uPlot({ ...plotOptions(props), ...size(), hooks }, data, element));
    const observer = new ResizeObserver(() => chart.setSize(size()));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [useTheme(), shape, unit, rank, height]);
  useLayoutEffect(() => plot.current?.setData(data), [epochs, series]);

  const description = `${label}, epochs ${epochs[0]} to ${epochs.at(-1)}. The values follow as a table.`;
  return (
    <div class="chart-plot" ref={box} role="img" aria-label={description} style={{ height: `${height}px` }} />
  );
}

function ValueTable({ label, epochs, series, format, note }: ChartProps) {
  const [open, setOpen] = useState(false);
  const columns: Column<number>[] = [
    { key: "epoch", label: "Epoch", render: (index) => epochs[index] },
    ...series.map(({ label, values }) => ({
      key: label,
      label,
      numeric: true,
      render: (index: number) => (values[index] == null ? <None /> : format(values[index])),
    })),
    ...(note ? [{ key: "note", ...note }] : []),
  ];
  return (
    <details class="chart-table" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Show as a table</summary>
      {open && (
        <Table
          label={label}
          columns={columns}
          rows={[...epochs.keys()].reverse()}
          rowKey={(index) => index}
        />
      )}
    </details>
  );
}

export function TimeChart(props: ChartProps) {
  const { epochs, series, format, note } = props;
  const [pointed, setPointed] = useState<number | null>(null);
  if (!series.some(({ values }) => values.some((value) => value !== null))) {
    return <Empty title="Nothing to chart yet">No epoch in this range has a value.</Empty>;
  }
  const at = Math.min(pointed ?? Infinity, epochs.length - 1);
  return (
    <div class="chart">
      <div class="chart-readout">
        {series.map((one, index) => (
          <span key={one.label}>
            <span class={`chart-key series-${colorOf(one, index)} dash-${index % DASHES.length}`} />
            {one.label} <strong>{one.values[at] == null ? <None /> : format(one.values[at])}</strong>
          </span>
        ))}
        <span class="muted">epoch {epochs[at]}</span>
      </div>
      {note && <div class="chart-note">{note.render(at)}</div>}
      <Plot {...props} onPoint={setPointed} />
      <ValueTable {...props} />
    </div>
  );
}
