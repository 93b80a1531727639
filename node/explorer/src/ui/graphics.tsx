// Small graphics that accompany a number.

/** One of the `--series-N` colours. Miners have 1 and validators 2. */
export type SeriesColor = 1 | 2 | 3 | 4 | 5;

const percentage = (share: number) => `${Math.min(1, Math.max(0, share || 0)) * 100}%`;

interface BarProps {
  /** From 0 to 1. */
  share: number;
  /** A threshold to mark, from 0 to 1. */
  mark?: number;
  color?: SeriesColor;
  /** Without a label the bar is decorative, and its number must be beside it. */
  label?: string;
}

export function Bar({ share, mark, color = 1, label }: BarProps) {
  return (
    <span class={`bar series-${color}`} role={label ? "img" : undefined} aria-label={label}>
      <span class="bar-fill" style={{ width: percentage(share) }} />
      {mark !== undefined && <span class="bar-mark" style={{ left: percentage(mark) }} />}
    </span>
  );
}

const [WIDTH, HEIGHT, MARGIN] = [96, 24, 3];

interface SparklineProps {
  /** Oldest first; null leaves a gap. */
  values: readonly (number | null)[];
  label: string;
  color?: SeriesColor;
}

/** A trend on a scale from zero to its largest value. */
export function Sparkline({ values, label, color = 1 }: SparklineProps) {
  const top = Math.max(...values.map((value) => value ?? 0)) || 1;
  const step = (WIDTH - 2 * MARGIN) / Math.max(1, values.length - 1);
  const runs: [x: string, y: string][][] = [];
  values.forEach((value, index) => {
    if (value === null) return;
    if (values[index - 1] == null) runs.push([]);
    const x = WIDTH - MARGIN - (values.length - 1 - index) * step;
    const y = HEIGHT - MARGIN - (value / top) * (HEIGHT - 2 * MARGIN);
    runs.at(-1)?.push([x.toFixed(1), y.toFixed(1)]);
  });
  const lines = runs.map((run) => `M${run.join("L")}`);
  const areas = runs.map((run, index) => `${lines[index]}V${HEIGHT - MARGIN}H${run[0]?.[0]}Z`);
  const last = runs.at(-1)?.at(-1);
  return (
    <svg class={`sparkline series-${color}`} viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={label}>
      <title>{label}</title>
      <path class="sparkline-area" d={areas.join("")} />
      <path class="sparkline-line" d={lines.join("")} />
      {last && <circle cx={last[0]} cy={last[1]} r="2.2" />}
    </svg>
  );
}
