// A challenger's lead and progress as pictures.
import { useBoard } from "../../api/hooks.ts";
import type { ValidatorLead } from "../../api/types.ts";
import { Bar, classes, formatCount, plural } from "../../ui/index.ts";
import { formatCappedLead, formatPpm, hasHeats, hasOpenTrials, leadCap } from "./contest.ts";

interface LeadGaugeProps {
  /** Null before the first comparison. */
  lead: number | null;
  margin: number;
  /** The scale runs from `-limit` to `limit`, with the leader in the middle. */
  limit: number;
  validators: readonly ValidatorLead[];
}

export function LeadGauge({ lead, margin, limit, validators }: LeadGaugeProps) {
  const at = (ppm: number) => 50 + 50 * Math.max(-1, Math.min(1, ppm / limit));
  const cap = leadCap(useBoard());
  const end = at(lead ?? 0);
  const label = `Lead ${lead === null ? "unknown" : formatCappedLead(lead, cap)}; the margin is ${formatPpm(margin)}`;
  return (
    <div class="lead-gauge" role="img" aria-label={label}>
      <div class="lead-track">
        <span class="lead-zone" style={{ left: `${at(margin)}%` }} />
        <span
          class={classes("lead-fill", end < 50 && "lead-behind")}
          style={{ left: `${Math.min(50, end)}%`, width: `${Math.abs(end - 50)}%` }}
        />
        <span class="lead-zero" />
        <span class="lead-margin" style={{ left: `${at(margin)}%` }} />
        {validators.map(({ uid, lead_ppm }) => (
          <span
            key={uid}
            class="lead-validator"
            style={{ left: `${at(lead_ppm)}%` }}
            title={`uid ${uid}: ${formatCappedLead(lead_ppm, cap)}`}
          />
        ))}
      </div>
      <div class="lead-axis">
        <span>−{formatPpm(limit)}</span>
        <span>leader</span>
        <span>+{formatPpm(limit)}</span>
      </div>
    </div>
  );
}

export function LeadLegend({ margin, withValidators }: { margin: number; withValidators: boolean }) {
  const isInWeight = leadCap(useBoard()) !== null;
  return (
    <p class="lead-legend">
      <span>
        <span class="lead-fill" /> Lead in {isInWeight ? "weight, capped" : "score"}
      </span>
      <span>
        <span class="lead-margin" /> {isInWeight ? `Margin of ${formatPpm(margin)}` : "Lead needed to win"}
      </span>
      {withValidators && (
        <span>
          <span class="lead-validator" /> One validator’s mean
        </span>
      )}
    </p>
  );
}

/** Longer holds are drawn as one bar. */
const MAX_STEPS = 24;

interface Counted {
  epochs: number;
  hold: number;
}

/** An open trial usually ends long before `hold`, so that limit is not shown as its goal. */
export function CountedEpochs({ epochs, hold }: Counted) {
  const board = useBoard();
  if (!hasOpenTrials(board)) return <>{`${formatCount(epochs)} of ${plural(hold, "epoch")}`}</>;
  const unit = hasHeats(board) ? "round" : "epoch";
  return <>{epochs > 0 ? plural(epochs, unit) : `No ${unit} yet`}</>;
}

/** Decorative, because its figures are beside it. An open trial has no known end, and so no gauge. */
export function HoldGauge({ epochs, hold }: Counted) {
  if (hasOpenTrials(useBoard())) return null;
  return (
    <div class="hold-gauge">
      {hold > MAX_STEPS ? (
        <Bar share={epochs / hold} color={3} />
      ) : (
        Array.from({ length: hold }, (_, step) => <span class={classes("step", step < epochs && "done")} />)
      )}
    </div>
  );
}
