// The subnet's rules: parameters in force, the task's settings and pending revisions.
import { useApi, useBoard, useSubnet } from "../../api/hooks.ts";
import { paramChanges } from "../../api/params.ts";
import type { InForce, ParameterRow, ParametersReport, Revisions, TracksReport } from "../../api/types.ts";
import { useChoice } from "../../app/router.ts";
import {
  Async,
  Badge,
  Card,
  Code,
  Empty,
  Fact,
  Facts,
  formatBytes,
  formatDuration,
  formatPercent,
  PageHeader,
  plural,
  Segmented,
  Table,
  Text,
  type Column,
} from "../../ui/index.ts";
import { indentJson } from "../../verify/text.ts";
import { isCompetition } from "../leaderboard/contest.ts";
import { TrackRulesTable } from "../tracks/tables.tsx";
import { byTopic, unitOf, type Described } from "./catalogue.ts";
import "./parameters.css";
import { RevisionsCard } from "./revisions.tsx";

const changed = ({ text, genesis }: ParameterRow) => text !== genesis;

function Name({ name, meaning }: Described) {
  return (
    <div class="wrap">
      <code>
        <Text>{name}</Text>
      </code>
      <p class="hint">
        <Text>{meaning}</Text>
      </p>
    </div>
  );
}

function Value(row: Described) {
  return (
    <div class="wrap">
      <data value={String(row.value)}>
        <strong>
          <Text>{row.text}</Text>
        </strong>
      </data>{" "}
      <span class="muted">
        <Text>{unitOf(row)}</Text>
        {row.duration_ms !== null && ` = ${formatDuration(row.duration_ms)}`}
      </span>
      {changed(row) && (
        <p class="hint">
          <Badge tone="accent">Changed</Badge> from <Text>{row.genesis}</Text>
        </p>
      )}
    </div>
  );
}

function columns(owned: boolean): Column<Described>[] {
  return [
    { key: "name", label: "Parameter", render: (row) => <Name {...row} /> },
    { key: "value", label: "Value", render: (row) => <Value {...row} /> },
    {
      key: "class",
      label: "Revised by",
      hide: "phone",
      render: (row) => (owned && row.class === "owner" ? "Owner or validators" : "Validators"),
    },
  ];
}

function TaskCard({ task_params, task_params_genesis }: InForce) {
  const subnet = useSubnet();
  const board = useBoard();
  if (subnet.external_weights) {
    return (
      <Card title="Task" hint="Fixed when the subnet was created.">
        <p>Validators’ own programs evaluate the miners and set the weights. Nodes run no tasks.</p>
      </Card>
    );
  }
  const now = indentJson(task_params ?? "");
  const genesis = indentJson(task_params_genesis ?? "");
  return (
    <div class="grid-2">
      <Card title="Task" hint="Fixed when the subnet was created.">
        <Facts>
          <Fact label="Type">
            <Text>{subnet.task}</Text>
          </Fact>
          <Fact label="Scorer">
            <Text>{subnet.scorer}</Text>
          </Fact>
          <Fact label="Batch size">{plural(subnet.batch_size, "task")} per validator and epoch</Fact>
          <Fact label="Moving average">
            {isCompetition(board)
              ? "None: each round is weighed alone"
              : `The latest score counts ${formatPercent(subnet.alpha / 1e6, 1)}`}
          </Fact>
          <Fact label="Score power">
            Weight = score<sup>{subnet.score_power}</sup>, normalised
          </Fact>
          <Fact label="Largest input">{formatBytes(subnet.max_input_bytes)}</Fact>
        </Facts>
      </Card>
      <Card
        title="Task params"
        hint="Passed to every miner’s and validator’s worker."
        actions={now !== genesis && <Badge tone="accent">Changed</Badge>}
      >
        {task_params === null ? (
          <Empty title="No task params">This subnet’s manifest defines none.</Empty>
        ) : (
          <Code label="Task params in force">{now}</Code>
        )}
        {now !== genesis && (
          <details>
            <summary>At genesis</summary>
            <Code label="Task params at genesis">{genesis}</Code>
          </details>
        )}
      </Card>
    </div>
  );
}

function TracksCard() {
  const report = useApi<TracksReport>("v1/tracks");
  return (
    <Card title="Tracks" hint="A track’s own params replace the task params of the same name.">
      <Async of={report} what="the tracks">
        {({ tracks }) => <TrackRulesTable label="Tracks in force" tracks={tracks} />}
      </Async>
    </Card>
  );
}

function Topics({ parameters, descriptions }: Pick<ParametersReport, "parameters" | "descriptions">) {
  const owned = useSubnet().owner !== null;
  return (
    <>
      {byTopic(parameters, descriptions).map(([topic, rows]) => (
        <Card key={topic} title={topic} class="parameter-topic">
          <Table
            label={topic}
            columns={columns(owned)}
            rows={rows}
            rowKey={({ number }) => number}
            highlight={changed}
          />
        </Card>
      ))}
    </>
  );
}

export function Parameters() {
  const inForce = useApi<ParametersReport>("v1/parameters");
  const revisions = useApi<Revisions>("v1/revisions");
  const [show, setShow] = useChoice("show", ["all", "changed"]);
  const revised = inForce.data?.parameters.filter(changed) ?? [];
  const count =
    revised.length +
    (inForce.data ? paramChanges(inForce.data.task_params_genesis, inForce.data.task_params).length : 0);
  const options = [
    { value: "all", label: "All" },
    { value: "changed", label: `Changed since genesis (${count})` },
  ] as const;
  return (
    <>
      <PageHeader
        title="Parameters"
        actions={<Segmented label="Parameters to show" options={options} value={show} onChange={setShow} />}
      >
        The rules that every node applies{inForce.data && ` in epoch ${inForce.data.epoch}`}. They begin with
        the manifest’s values, and only a revision changes them.
      </PageHeader>
      <Async of={revisions} what="the revisions">
        {(all) => inForce.data && <RevisionsCard all={all} params={inForce.data.task_params} />}
      </Async>
      {useBoard().track && <TracksCard />}
      <Async of={inForce} what="the parameters">
        {(data) => (
          <>
            {show === "changed" && count === 0 && (
              <Card>
                <Empty title="No parameter has changed">All of them have the values of the manifest.</Empty>
              </Card>
            )}
            <Topics
              parameters={show === "all" ? data.parameters : revised}
              descriptions={data.descriptions}
            />
            <TaskCard {...data} />
          </>
        )}
      </Async>
    </>
  );
}
