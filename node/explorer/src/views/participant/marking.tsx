// A validator's cross-marking factor, and the measures behind it.
import { Badge, Card, Fact, Facts, Text } from "../../ui/index.ts";
import { Decimal, FactorWithStatus } from "../marking/factor.tsx";
import { Gauge, GaugeLegend, SCALE } from "../marking/gauge.tsx";
import { isBelowFloor, MEASURES, statusOf, type Marking, type Measure } from "../marking/status.ts";

function MeasurePicture({ label, help, measure }: { label: string; help: string; measure: Measure }) {
  return (
    <div class="measure" role="group" aria-label={label}>
      <div>
        <div class="row">
          <h3>{label}</h3>
          {isBelowFloor(measure) && <Badge tone="warn">Below the floor</Badge>}
        </div>
        <p class="hint">{help}.</p>
      </div>
      <Facts>
        <Fact label="As author">
          <Gauge value={measure.as_author} measure={measure} />
        </Fact>
        <Fact label="As marker">
          <Gauge value={measure.as_marker} measure={measure} />
        </Fact>
      </Facts>
      <GaugeLegend measure={measure} />
    </div>
  );
}

export function MarkingCard({ marking }: { marking: Marking }) {
  return (
    <Card
      title="Cross-marking"
      hint="A validator is the author of its own tasks, and the marker of a secret sample of other validators’ tasks. The ledger compares their scores."
    >
      <Facts>
        <Fact label="Factor" hint={statusOf(marking).meaning}>
          <FactorWithStatus marking={marking} />
        </Fact>
        {marking.measured_factor !== marking.factor && (
          <Fact label="Measured factor" hint="The factor that it would have without this status.">
            <Decimal value={marking.measured_factor} />
          </Fact>
        )}
        <Fact label="Reason">
          <Text>{marking.reason}</Text>
        </Fact>
        <Fact
          label="Completion"
          hint="Share of its own tasks that it has scored lately. It scales coverage as author."
        >
          <Decimal value={marking.completion} />
        </Fact>
      </Facts>
      <div class="grid-2">
        {MEASURES.map(({ key, label, help }) => (
          <MeasurePicture key={key} label={label} help={help} measure={marking[key]} />
        ))}
      </div>
      <p class="hint">The value that gives the lowest factor counts. {SCALE}</p>
    </Card>
  );
}
