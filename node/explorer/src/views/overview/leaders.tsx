// The best-paid miners and validators.
import { useBoard, type Resource } from "../../api/hooks.ts";
import type { Metagraph, MetagraphRow, RecentHistory } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import {
  Amount,
  Async,
  Card,
  Empty,
  Named,
  NAMES_NOTE,
  namesOf,
  Percent,
  rewardOf,
  Table,
  Trend,
  UidLink,
  useTrends,
  type Column,
} from "../../ui/index.ts";
import { burnUid } from "../leaderboard/contest.ts";
import { isPenalised } from "../marking/status.ts";
import { incentiveNote } from "../tracks/tracks.ts";

const SHOWN = 5;

const KINDS = [
  {
    role: "miner",
    title: "Top miners",
    reward: "Incentive",
    hint: "By share of the miners' rewards in the last epoch",
  },
  {
    role: "validator",
    title: "Top validators",
    reward: "Dividends",
    hint: "By share of the validators' rewards in the last epoch",
  },
];

/** Under the leader rule, a miner's pay does not follow its incentive. */
const paidMiner = (row: MetagraphRow) => (row.role === "miner" ? Number(row.paid_rao) : 0);

function best(rows: readonly MetagraphRow[], role: string): MetagraphRow[] {
  return rows
    .filter((row) => row.role === role)
    .sort(
      (a, b) =>
        paidMiner(b) - paidMiner(a) ||
        b[rewardOf(b)] - a[rewardOf(a)] ||
        Number(b.stake_rao) - Number(a.stake_rao),
    )
    .slice(0, SHOWN);
}

const columns = (
  reward: string,
  history: RecentHistory | undefined,
  names: ReadonlyMap<string, string>,
): Column<MetagraphRow>[] => [
  { key: "uid", label: "Uid", render: (row) => <UidLink uid={row.uid} bare /> },
  {
    key: "hotkey",
    label: "Hotkey",
    render: (row) => <Named hotkey={row.hotkey} name={names.get(row.hotkey)} />,
  },
  {
    key: reward.toLowerCase(),
    label: reward,
    numeric: true,
    render: (row) => <Percent value={row[rewardOf(row)]} />,
  },
  { key: "paid", label: "Paid (units)", numeric: true, render: (row) => <Amount rao={row.paid_rao} /> },
  {
    key: "trend",
    label: "Trend",
    numeric: true,
    render: (row) => <Trend row={row} history={history} />,
  },
];

export function Leaders({ metagraph }: { metagraph: Resource<Metagraph> }) {
  const groups = KINDS.map((kind) => ({ ...kind, rows: best(metagraph.data?.rows ?? [], kind.role) }));
  const names = namesOf(metagraph.data);
  const burning = burnUid(useBoard());
  const note = incentiveNote(metagraph.data);
  const hintFor = (role: string, hint: string, rows: MetagraphRow[]) => {
    if (role === "miner" && note) return note;
    if (role === "miner" && burning !== null) return `${hint}; uid ${burning}’s is burned`;
    return rows.some(({ marking }) => isPenalised(marking)) ? `${hint}, before their factors` : hint;
  };
  const history = useTrends(groups.flatMap(({ rows }) => rows));
  return (
    <div class="grid-2 overview-leaders">
      {groups.map(({ role, title, reward, hint, rows }) => (
        <Card
          title={title}
          hint={hintFor(role, hint, rows)}
          actions={<a href={href("/metagraph", { role })}>All {role}s</a>}
        >
          <Async of={metagraph} what={`the ${role}s`}>
            {() =>
              rows.length === 0 ? (
                <Empty title={`No ${role} is registered`} />
              ) : (
                <Table
                  label={title}
                  columns={columns(reward, history, names)}
                  rows={rows}
                  rowKey={(row) => row.uid}
                />
              )
            }
          </Async>
          {rows.some(({ hotkey }) => names.has(hotkey)) && <p class="hint overview-names">{NAMES_NOTE}</p>}
        </Card>
      ))}
    </div>
  );
}
