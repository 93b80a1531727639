// The weights that a miner received, or that a validator gave, against the consensus.
import type { ResultRow } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import {
  Badge,
  Card,
  Empty,
  formatPercent,
  None,
  Pager,
  Percent,
  sortRows,
  Table,
  UidLink,
  usePage,
  useSort,
  type Column,
} from "../../ui/index.ts";
import {
  clippedPart,
  formatShare,
  hasAllWeights,
  setsConsensus,
  shareDecimals,
  shareOf,
  verdict,
  type Validator,
} from "../epoch/matrix.ts";
import { UnknownWeights } from "../epoch/unknown-weights.tsx";
import type { Standing } from "./load.ts";

interface Pair {
  validator: Validator;
  target: ResultRow;
}

const given = ({ validator, target }: Pair) => shareOf(validator, target);
const excess = ({ validator, target }: Pair) => clippedPart(validator, target);
const share = (value: number) => <Percent value={value} decimals={shareDecimals(value)} />;

function WeightBar({ pair, scale }: { pair: Pair; scale: number }) {
  const part = (value: number) => `${(value / scale) * 100}%`;
  const label = `${formatShare(given(pair))} against a consensus of ${formatShare(pair.target.consensus)}`;
  return (
    <span class="weight-bar" role="img" aria-label={label}>
      <span
        class={pair.validator.influence > 0 ? "weight-kept" : "weight-ignored"}
        style={{ width: part(given(pair) - excess(pair)) }}
      />
      <span
        class="weight-clipped"
        style={{ width: part(Math.min(excess(pair), scale - pair.target.consensus)) }}
      />
      <span class="weight-consensus" style={{ left: part(pair.target.consensus) }} />
    </span>
  );
}

function Effect({ validator, target }: Pair) {
  const clipped = validator.influence > 0 && clippedPart(validator, target) > 0;
  return (
    <Badge tone={clipped ? "warn" : setsConsensus(validator, target) ? "accent" : "neutral"}>
      {verdict(validator, target)}
    </Badge>
  );
}

function weightColumns(pairs: Pair[]): Column<Pair>[] {
  const consensus = Math.max(...pairs.map(({ target }) => target.consensus));
  const largest = Math.max(1, consensus, ...pairs.map(given));
  // One outlier must not shrink all other bars, so its bar ends at the edge.
  const scale = consensus > 0 ? Math.min(largest, 2 * consensus) : largest;
  return [
    {
      key: "weight",
      label: "Weight",
      help: "Share of the validator’s weight",
      numeric: true,
      sortBy: given,
      render: (pair) => share(given(pair)),
    },
    { key: "bar", label: "Comparison", render: (pair) => <WeightBar pair={pair} scale={scale} /> },
    {
      key: "clipped",
      label: "Clipped",
      numeric: true,
      hide: "phone",
      sortBy: excess,
      render: (pair) => (excess(pair) > 0 ? share(excess(pair)) : <None />),
    },
    { key: "effect", label: "Effect", hide: "tablet", render: (pair) => <Effect {...pair} /> },
  ];
}

const FROM: Column<Pair>[] = [
  {
    key: "uid",
    label: "From",
    sortBy: ({ validator }) => validator.result.uid,
    render: ({ validator }) => <UidLink uid={validator.result.uid} bare />,
  },
  {
    key: "stake",
    label: "Stake",
    help: "Share of the active stake",
    numeric: true,
    sortBy: ({ validator }) => validator.influence,
    render: ({ validator }) => formatPercent(validator.influence, 1),
  },
];

const TO: Column<Pair>[] = [
  {
    key: "uid",
    label: "To",
    sortBy: ({ target }) => target.uid,
    render: ({ target }) => <UidLink uid={target.uid} bare />,
  },
  {
    key: "consensus",
    label: "Consensus",
    numeric: true,
    sortBy: ({ target }) => target.consensus,
    render: ({ target }) => share(target.consensus),
  },
];

function WeightTable({
  label,
  pairs,
  leading,
  order,
}: {
  label: string;
  pairs: Pair[];
  leading: Column<Pair>[];
  order: string;
}) {
  const columns = [...leading, ...weightColumns(pairs)];
  const [sort, setSort] = useSort(columns, { key: order, descending: true });
  const [shown, paging] = usePage(sortRows(pairs, columns, sort), 12);
  return (
    <>
      <div class="weight-legend">
        <span>
          <span class="weight-kept" />
          Weight that counts
        </span>
        <span>
          <span class="weight-clipped" />
          Clipped
        </span>
        <span>
          <span class="weight-consensus" />
          Consensus
        </span>
      </div>
      <Table
        label={label}
        columns={columns}
        rows={shown}
        rowKey={({ validator, target }) => `${validator.result.uid} ${target.uid}`}
        sort={sort}
        onSort={setSort}
      />
      <Pager {...paging} />
    </>
  );
}

function NoWeights({ detail }: Standing) {
  return hasAllWeights(detail) ? (
    <Empty title="No weights in effect">None counted in epoch {detail.epoch}.</Empty>
  ) : (
    <Empty title="The weights are not stored">
      This node lacks weights that counted in epoch {detail.epoch}.
    </Empty>
  );
}

export function WeightsReceived({ standing }: { standing: Standing }) {
  const { result, matrix, detail } = standing;
  const pairs = matrix.validators.map((validator) => ({ validator, target: result }));
  const link = <a href={href(`/epoch/${detail.epoch}`, { miner: result.uid })}>Whole matrix</a>;
  return (
    <Card
      title="How each validator weighs it"
      hint={`Its consensus weight in epoch ${detail.epoch} is ${formatShare(result.consensus)}.`}
      actions={link}
    >
      <UnknownWeights detail={detail} />
      {pairs.some(({ validator }) => validator.shares.size > 0) ? (
        <WeightTable label="Weights received" pairs={pairs} leading={FROM} order="stake" />
      ) : (
        <NoWeights {...standing} />
      )}
    </Card>
  );
}

export function WeightsGiven({ standing }: { standing: Standing }) {
  const { result, matrix, detail } = standing;
  const validator = matrix.validators.find((one) => one.result.uid === result.uid);
  const pairs = validator?.shares.size ? matrix.targets.map((target) => ({ validator, target })) : [];
  return (
    <Card
      title="Weights it gave"
      hint={`Its weights in epoch ${detail.epoch}, against each miner’s consensus.`}
      actions={<a href={href(`/epoch/${detail.epoch}`)}>Whole matrix</a>}
    >
      {pairs.length > 0 ? (
        <WeightTable label="Weights given" pairs={pairs} leading={TO} order="weight" />
      ) : (
        <NoWeights {...standing} />
      )}
    </Card>
  );
}
