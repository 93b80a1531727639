// The health of the node that serves this page, and its anchors.
import { useApi, useConnected, useNode, useStatus } from "../../api/hooks.ts";
import type { AnchorStatus, NodeInfo, Status } from "../../api/types.ts";
import {
  Async,
  Badge,
  Card,
  Empty,
  EpochLink,
  Fact,
  Facts,
  Hash,
  Notice,
  plural,
  RoleBadge,
  Sentence,
  Text,
  UidLink,
  type Tone,
} from "../../ui/index.ts";

function Messages({ tone, texts }: { tone: Tone; texts: (string | null | false)[] }) {
  return (
    <>
      {texts.map(
        (text) =>
          text && (
            <Notice tone={tone}>
              <Sentence>{text}</Sentence>
            </Notice>
          ),
      )}
    </>
  );
}

function workerText({ worker }: Status, { worker_name, worker_version }: NodeInfo): string {
  const name = [worker_name, worker_version].filter(Boolean).join(" ");
  return name ? `${name}, ${worker}` : worker;
}

function Readiness() {
  const { ready } = useNode();
  if (!useConnected()) return <Badge tone="bad">Not answering</Badge>;
  return ready ? <Badge tone="ok">Ready</Badge> : <Badge tone="warn">Not ready</Badge>;
}

export function NodeHealth() {
  const status = useStatus();
  const node = useNode();
  const isNoBanner = (warning: string) => !status.notices.some(({ text }) => text === warning);
  const complete = Math.max(node.items_from, node.first_epoch);
  return (
    <Card title="This node" hint="The node that serves this page" actions={<Readiness />}>
      <Messages tone="warn" texts={node.reasons} />
      <Facts>
        <Fact label="Role">
          <span class="row">
            <RoleBadge role={status.role} />
            {status.uid !== null && <UidLink uid={status.uid} />}
          </span>
        </Fact>
        <Fact label="Peers">
          <a href="#/network">{status.peers} connected</a>
        </Fact>
        {status.worker !== "none" && (
          <Fact label="Worker" hint={status.worker_log && <Text>{status.worker_log}</Text>}>
            <Text>{workerText(status, node)}</Text>
          </Fact>
        )}
        {status.role === "validator" && (
          <Fact label="Voting">{status.signing ? "Yes" : <Text>{`No: ${status.signing_reason}`}</Text>}</Fact>
        )}
        <Fact label="Missed">{plural(status.missed, "epoch")} since it started</Fact>
        <Fact label="History">
          {complete <= 1 ? (
            "Complete since genesis"
          ) : (
            <>
              Complete from <EpochLink epoch={complete} />
            </>
          )}
        </Fact>
      </Facts>
      <Messages tone="neutral" texts={node.warnings.filter(isNoBanner)} />
    </Card>
  );
}

function AnchorFacts({ anchors }: { anchors: AnchorStatus }) {
  const { chain, done, certified, settled, under_way } = anchors;
  const isWitnessLog = chain.startsWith("embedded");
  const held =
    anchors.held &&
    (anchors.over_budget ? "anchoring waits for its daily budget" : "anchoring waits for funds");
  return (
    <>
      <Messages tone="bad" texts={[anchors.stranger, anchors.parked]} />
      <Messages tone="warn" texts={[anchors.warning ?? held]} />
      <Facts>
        <Fact label="Recorded in">{isWitnessLog ? "This node's witness log" : <Text>{chain}</Text>}</Fact>
        <Fact label="Final">
          {done > 0 ? (
            <>
              Up to <EpochLink epoch={done} />
            </>
          ) : (
            "No anchor yet"
          )}
        </Fact>
        <Fact
          label="Waiting"
          hint={under_way.length > 0 && `${plural(under_way.length, "anchor")} in progress`}
        >
          {plural(Math.max(0, certified - done), "epoch")}
        </Fact>
        {settled.slice(0, isWitnessLog ? 1 : 4).map(({ first, last, transaction }) => (
          <Fact label={first === last ? `Epoch ${last}` : `Epochs ${first}–${last}`}>
            <Hash value={transaction ?? ""} what="anchor transaction" />
          </Fact>
        ))}
      </Facts>
    </>
  );
}

export function Anchors() {
  const enabled = useNode().anchors;
  const anchors = useApi<AnchorStatus>(enabled ? "v1/anchors" : null);
  return (
    <Card title="Anchors" hint="Records of certified epochs that would expose a rewrite of history">
      {enabled ? (
        <Async of={anchors} what="the anchors">
          {(data) => <AnchorFacts anchors={data} />}
        </Async>
      ) : (
        <Empty title="Anchoring is off">This node records no anchors. Other nodes of the subnet may.</Empty>
      )}
    </Card>
  );
}
