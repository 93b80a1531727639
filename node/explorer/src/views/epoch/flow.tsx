// The flow from an epoch's emission to those who were paid.
import type { Payouts, Rao, ResultRow } from "../../api/types.ts";
import {
  Amount,
  Card,
  Empty,
  Fact,
  Facts,
  formatAmount,
  formatCount,
  formatPercent,
  ratio,
  sumRao,
} from "../../ui/index.ts";
import { burnedPay } from "../leaderboard/contest.ts";
import { isPenalised } from "../marking/status.ts";
import { bandPath, layOutFlow, type FlowNode, type Placed } from "./flow-layout.ts";
import { validates } from "./matrix.ts";
import { useWidth } from "./use-width.ts";

const NAMED = 4;
const NODE_WIDTH = 10;
const LABEL_WIDTH = 178;
const SERIES = { miners: 1, validators: 2, owner: 4, burned: 5, emission: 5 };

/** The best-paid participants by name, and the others together. */
function group(kind: "miners" | "validators", label: string, rows: ResultRow[]): FlowNode {
  const paid = rows
    .map((row) => ({ label: `uid ${row.uid}`, rao: BigInt(row.paid_rao), kind, children: [] }))
    .filter(({ rao }) => rao > 0n)
    .sort((a, b) => Number(b.rao - a.rao));
  const total = (nodes: FlowNode[]) => sumRao(nodes.map(({ rao }) => rao));
  const others = paid.length > NAMED + 1 ? paid.splice(NAMED) : [];
  if (others.length > 0)
    paid.push({ label: `${formatCount(others.length)} others`, rao: total(others), kind, children: [] });
  return { label, rao: total(paid), kind, children: paid };
}

function flowTree(payouts: Payouts, rows: ResultRow[]): FlowNode {
  const validators = BigInt(payouts.delegators_rao) > 0n ? "Validators, delegators" : "Validators";
  const children: FlowNode[] = [
    group(
      "miners",
      "Miners",
      rows.filter((row) => !validates(row)),
    ),
    group("validators", validators, rows.filter(validates)),
    { label: "Subnet owner", rao: BigInt(payouts.owner_rao), kind: "owner", children: [] },
    { label: "Burned pay", rao: burnedPay(payouts), kind: "burned", children: [] },
  ];
  return {
    label: "Emission",
    rao: BigInt(payouts.emitted_rao),
    kind: "emission",
    children: children.filter(({ rao }) => rao > 0n),
  };
}

function Label({ placed: { node, level, top, height }, x, all }: { placed: Placed; x: number; all: bigint }) {
  const y = top + height / 2;
  const amount = formatAmount(node.rao, node.rao < 10n ** 9n ? 4 : 2);
  if (level === 2) {
    return (
      <text x={x} y={y}>
        {node.label} <tspan class="flow-amount">· {amount} units</tspan>
      </text>
    );
  }
  return (
    <>
      <text class="flow-name" x={x} y={y - 8}>
        {node.label}
      </text>
      <text x={x} y={y + 9}>
        {amount} units{level > 0 && ` · ${formatPercent(ratio(node.rao, all), 1)}`}
      </text>
    </>
  );
}

function Diagram({ tree }: { tree: FlowNode }) {
  const [box, width] = useWidth();
  const levels = width >= 620 ? 3 : 2;
  const { nodes, height } = layOutFlow(tree, levels);
  const left = (level: number) => (level * Math.max(0, width - LABEL_WIDTH)) / (levels - 1);
  const parts = tree.children.map(({ label, rao }) => `${label}: ${formatAmount(rao)}`).join("; ");
  return (
    <div class="flow" ref={box}>
      <svg
        width="100%"
        height={height}
        role="img"
        aria-label={`Emission of ${formatAmount(tree.rao)} units. ${parts}.`}
      >
        {nodes.map((placed) => (
          <g class={`series-${SERIES[placed.node.kind]}`}>
            {placed.level > 0 && (
              <path d={bandPath(placed, left(placed.level - 1) + NODE_WIDTH, left(placed.level))} />
            )}
            <rect x={left(placed.level)} y={placed.top} width={NODE_WIDTH} height={placed.height} rx="2" />
          </g>
        ))}
        {nodes.map((placed) => (
          <Label placed={placed} x={left(placed.level) + NODE_WIDTH + 8} all={tree.rao} />
        ))}
      </svg>
    </div>
  );
}

/** `burned_rao` includes the burned pay, which is shown apart because only it comes from the emission. */
function totals(payouts: Payouts): [label: string, rao: Rao | bigint][] {
  const pay = burnedPay(payouts);
  const burned: ReturnType<typeof totals> =
    pay > 0n
      ? [
          ["Burned pay", pay],
          ["Burned to register", BigInt(payouts.burned_rao) - pay],
        ]
      : [["Burned", payouts.burned_rao]];
  return [
    ["Miners", payouts.miners_rao],
    ["Validators", payouts.validators_rao],
    ["Delegators", payouts.delegators_rao],
    ["Subnet owner", payouts.owner_rao],
    ...burned,
    ["Slashed", payouts.slashed_rao],
  ];
}

function minersRule(payouts: Payouts): string {
  if (payouts.tracks) return "Each track divides its share of the miners’ part.";
  if (!payouts.standings)
    return `Miners are paid by incentive${burnedPay(payouts) > 0n ? ", after the burn" : ""}.`;
  return payouts.standings.leader
    ? "The leader rule divides the miners’ part."
    : "Without a leader, the miners’ part is burned.";
}

function NothingPaid({ budget }: { budget: bigint }) {
  return (
    <Empty title="Nothing was paid out">
      {budget === 0n
        ? "The subnet’s emission was 0."
        : "No participant was eligible, or the supply has reached its cap."}
    </Empty>
  );
}

export function FlowCard({ payouts, rows }: { payouts: Payouts; rows: ResultRow[] }) {
  const byMerit = rows.some((row) => row.incentive + row.dividends > 0);
  const scaled = rows.some(({ marking }) => isPenalised(marking)) ? " times their factors" : "";
  const hint = byMerit
    ? `${minersRule(payouts)} Validators are paid by dividends${scaled}, which they share with their delegators.`
    : `No weights counted and no validator had bonds, so validators are paid by stake${scaled}.${payouts.standings ? ` ${minersRule(payouts)}` : ""}`;
  return (
    <Card title="From emission to payouts" hint={hint}>
      <div class="flow-card">
        {BigInt(payouts.emitted_rao) > 0n ? (
          <Diagram tree={flowTree(payouts, rows)} />
        ) : (
          <NothingPaid budget={BigInt(payouts.budget_rao)} />
        )}
        <Facts>
          {totals(payouts).map(([label, rao]) => (
            <Fact key={label} label={label}>
              <Amount rao={rao} unit />
            </Fact>
          ))}
        </Facts>
      </div>
    </Card>
  );
}
