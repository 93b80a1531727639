// One operation, followed until an epoch decides it.
import { useRef } from "preact/hooks";
import { get } from "../../api/client.ts";
import { useApi, useLoad, useNode } from "../../api/hooks.ts";
import type { EpochDetail, OpStatus } from "../../api/types.ts";
import { links, type ViewProps } from "../../app/router.ts";
import {
  Ago,
  Async,
  Badge,
  Card,
  Empty,
  EpochLink,
  Fact,
  Facts,
  formatTime,
  Hash,
  PageHeader,
  sentence,
} from "../../ui/index.ts";
import { Moved, operationName, Outcome, Signer } from "./parts.tsx";

function Decided({ id, epoch, outcome }: { id: string; epoch: number; outcome: string }) {
  const { items_from, first_epoch } = useNode();
  const kept = epoch >= Math.max(items_from, first_epoch);
  const { data: detail } = useApi<EpochDetail>(kept ? `v1/epochs/${epoch}` : null, { live: false });
  const operation = detail?.operations.find((one) => one.id === id);
  return (
    <Facts>
      <Fact
        label="Outcome"
        hint={
          outcome === "unknown" &&
          "This node cannot replay that epoch to find the outcome, or the id is not that of an operation."
        }
      >
        <Outcome outcome={outcome} />
      </Fact>
      <Fact
        label="Decided in"
        hint={
          kept
            ? "A certified epoch never changes."
            : "This node has pruned the epoch’s items, so the operation’s kind and signer are unknown."
        }
      >
        <EpochLink epoch={epoch} />
      </Fact>
      {detail && (
        <Fact label="Time" hint={<Ago time={detail.time} />}>
          {formatTime(detail.time)}
        </Fact>
      )}
      {detail && operation && (
        <>
          <Fact label="Operation">{operationName(operation.operation)}</Fact>
          <Fact label="Signer">
            <Signer operation={operation} rows={detail.rows} full />
          </Fact>
          {operation.target && (
            <Fact label={operation.operation === "transfer" ? "Recipient" : "For"}>
              <Hash value={operation.target} what="address" href={links.account(operation.target)} full />
            </Fact>
          )}
          {operation.amount_rao != null && (
            <Fact label="Amount">
              <Moved rao={operation.amount_rao} outcome={outcome} unit />
            </Fact>
          )}
        </>
      )}
    </Facts>
  );
}

function Progress({ id, state, epoch, outcome }: OpStatus) {
  if (state === "decided" && epoch !== null)
    return <Decided id={id} epoch={epoch} outcome={outcome ?? "unknown"} />;
  if (state === "pending") {
    return (
      <Facts>
        <Fact
          label="Outcome"
          hint={`${sentence(outcome ?? "no epoch has executed it yet")} This page updates when it is decided.`}
        >
          <Badge tone="accent">Pending</Badge>
        </Fact>
      </Facts>
    );
  }
  if (outcome) return <Empty title="This operation was not executed">{sentence(outcome)}</Empty>;
  return (
    <Empty title="This node does not know this operation">
      It may be pending at another node, or its epoch may be pruned here. This page checks again after each
      epoch.
    </Empty>
  );
}

export function Operation({ param }: ViewProps) {
  const id = /^(?:0x)?([0-9a-f]{64})$/.exec(param.toLowerCase())?.[1] ?? null;
  const last = useRef<OpStatus>(null);
  const status = useLoad(id, async (signal) => {
    if (last.current?.state !== "decided") last.current = await get<OpStatus>(`v1/ops/${id}`, signal);
    return last.current;
  });
  return (
    <>
      <PageHeader title="Operation">{id && <Hash value={id} what="id" full />}</PageHeader>
      <Card>
        {id ? (
          <Async of={status} what="the operation">
            {(data) => <Progress {...data} />}
          </Async>
        ) : (
          <Empty title="This is not an operation id">An id has 64 hexadecimal digits.</Empty>
        )}
      </Card>
    </>
  );
}
