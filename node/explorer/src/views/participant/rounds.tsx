// This node's own report on its recent task rounds.
import { useNode, useStatus, type Resource } from "../../api/hooks.ts";
import type { MinerRound, RoundProblem, RoundReport, Rounds } from "../../api/types.ts";
import {
  Async,
  Badge,
  Card,
  Empty,
  EpochLink,
  formatCount,
  None,
  Notice,
  Sentence,
  Table,
  Text,
  type Column,
} from "../../ui/index.ts";

/** A crowded heat's round takes several epochs, which is no fault. */
export const isFault = ({ cause }: RoundProblem): boolean => cause !== "continued";

function State({ finished, problems }: RoundReport) {
  if (problems.some(isFault)) return <Badge tone="warn">Problem</Badge>;
  if (problems.length > 0) return <Badge tone="accent">Continued</Badge>;
  return finished ? <Badge tone="ok">Complete</Badge> : <Badge tone="accent">Running</Badge>;
}

function Report({ summary, problems }: RoundReport) {
  return (
    <div class="wrap">
      <Sentence>{summary}</Sentence>
      {problems.map(({ cause, message }) => (
        <p key={cause} class="hint">
          <Sentence>{message}</Sentence>
        </p>
      ))}
    </div>
  );
}

function count(key: Exclude<keyof MinerRound, "fetched_by">, label: string): Column<RoundReport> {
  return {
    key,
    label,
    numeric: true,
    hide: "tablet",
    render: ({ miner }) => (miner ? formatCount(miner[key]) : <None />),
  };
}

const COLUMNS: Column<RoundReport>[] = [
  { key: "epoch", label: "Epoch", render: ({ epoch }) => <EpochLink epoch={epoch} bare /> },
  { key: "state", label: "State", hide: "phone", render: (round) => <State {...round} /> },
  { key: "report", label: "Report", render: (round) => <Report {...round} /> },
];
const MINER_COLUMNS = [
  ...COLUMNS,
  count("tasks", "Tasks"),
  count("answered", "Answered"),
  count("late", "Late"),
  count("too_large", "Too large"),
  count("failed", "Failed"),
];

function Reports({ problem, rounds }: Rounds) {
  const columns = rounds.some(({ miner }) => miner) ? MINER_COLUMNS : COLUMNS;
  return (
    <>
      {problem && (
        <Notice
          tone="bad"
          title={problem.cause === "scored_zero" ? "This miner does not earn." : "This node cannot work."}
        >
          <Sentence>{problem.message}</Sentence>
        </Notice>
      )}
      {rounds.length > 0 ? (
        <Table label="Rounds" columns={columns} rows={rounds} rowKey={({ epoch }) => epoch} />
      ) : (
        <Empty title="No rounds yet">This node has taken part in none since it started.</Empty>
      )}
    </>
  );
}

export function RoundsCard({ rounds }: { rounds: Resource<Rounds> }) {
  const { access, worker_name, worker_version } = useNode();
  const { worker } = useStatus();
  const hint =
    worker_name === null ? (
      "What this node saw in its latest rounds."
    ) : (
      <>
        Worker{" "}
        <strong>
          <Text>{worker_name}</Text>
        </strong>
        {worker_version && (
          <>
            {" "}
            <Text>{worker_version}</Text>
          </>
        )}{" "}
        is <Text>{worker}</Text>.
      </>
    );
  return (
    <Card title="Round report" hint={hint}>
      {access === "full" ? (
        <Async of={rounds} what="the round report">
          {(data) => <Reports {...data} />}
        </Async>
      ) : (
        <Empty title="The round report is private">
          The operator can read it by opening this page at the node’s own address.
        </Empty>
      )}
    </Card>
  );
}
