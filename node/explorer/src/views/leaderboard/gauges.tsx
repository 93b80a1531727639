// A challenger's lead and progress as pictures.
import { useBoard } from "../../api/hooks.ts";
import type { ValidatorLead } from "../../api/types.ts";
import { Bar, classes, formatCount, plural } from "../../ui/index.ts";
import { formatCappedLead, formatPpm, hasOpenTrials, leadCap } from "./contest.ts";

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
  return (
    <p class="lead-legend">
      <span>
        <span class="lead-fill" /> Lead in {leadCap(useBoard()) ? "weight, capped" : "score"}
      </span>
      <span>
        <span class="lead-margin" /> Margin of {formatPpm(margin)}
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

export function CountedEpochs({ epochs, hold }: { epochs: number; hold: number }) {
  const bound = hasOpenTrials(useBoard()) ? "at most " : "";
  return <>{`${formatCount(epochs)} of ${bound}${plural(hold, "epoch")}`}</>;
}

/** Decorative, because its figures are beside it. */
export function HoldGauge({ epochs, hold }: { epochs: number; hold: number }) {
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
