// The cross-marking factors of an epoch, lowest first, with the reason for each shortfall.
import type { ResultRow } from "../../api/types.ts";
import { Card, FULL, Pager, Table, Text, UidLink, usePage, type Column } from "../../ui/index.ts";
import { factorColumn } from "../marking/factor.tsx";
import { Gauge, GaugeLegend, SCALE } from "../marking/gauge.tsx";
import { MEASURES, standingOf, summarise, type Marking } from "../marking/status.ts";

interface Row {
  uid: number;
  marking: Marking;
}

const PAGE_SIZE = 16;

const COLUMNS: Column<Row>[] = [
  { key: "uid", label: "Uid", render: ({ uid }) => <UidLink uid={uid} bare /> },
  ...MEASURES.map((names) => ({
    ...names,
    render: ({ marking }: Row) => (
      <Gauge value={standingOf(marking[names.key])} measure={marking[names.key]} />
    ),
  })),
  factorColumn(),
];

const lowestFirst = ({ marking: a }: Row, { marking: b }: Row) =>
  a.factor - b.factor || a.measured_factor - b.measured_factor;

/** Renders nothing in an epoch without cross-marking. */
export function FactorsCard({ rows }: { rows: readonly ResultRow[] }) {
  const marked = rows.flatMap(({ uid, marking }) => (marking ? { uid, marking } : [])).sort(lowestFirst);
  const [shown, paging] = usePage(marked, PAGE_SIZE, "factors");
  const [first] = marked;
  if (!first) return null;
  const short = shown.filter(({ marking }) => marking.measured_factor < FULL);
  return (
    <Card title="Cross-marking" hint={summarise(marked.map(({ marking }) => marking))} class="marking-table">
      <Table label="Factors" columns={COLUMNS} rows={shown} rowKey={({ uid }) => uid} />
      <Pager {...paging} />
      <div>
        {/* All validators have the same floors and standards. */}
        {MEASURES.map(({ key, label }) => (
          <GaugeLegend key={key} label={label} measure={first.marking[key]} />
        ))}
      </div>
      {short.length > 0 && (
        <ul class="marking-reasons" aria-label="Reasons">
          {short.map(({ uid, marking }) => (
            <li key={uid}>
              <UidLink uid={uid} />: <Text>{marking.reason}</Text>
            </li>
          ))}
        </ul>
      )}
      <p class="hint">Each bar is the lower of a validator’s values as author and as marker. {SCALE}</p>
    </Card>
  );
}
