// One epoch: `#/epoch/12`, or `#/epoch/latest`, which follows the subnet.
import { useCountdown } from "../../api/condition.ts";
import { useHasEras } from "../../api/eras.ts";
import { useLoad, useNode, useStatus } from "../../api/hooks.ts";
import { live } from "../../api/live.ts";
import type { EpochDetail, Signers } from "../../api/types.ts";
import { href, links, parseIndex, useQuery, type ViewProps } from "../../app/router.ts";
import {
  Ago,
  Amount,
  Async,
  Badge,
  Card,
  Empty,
  EpochLink,
  formatCount,
  formatDuration,
  formatPercent,
  Icon,
  PageHeader,
  plural,
  ratio,
  Stat,
  Stats,
} from "../../ui/index.ts";
import { burnedPay, paidOut } from "../leaderboard/contest.ts";
import { StandingsCard } from "../leaderboard/standings.tsx";
import { AnchorCard } from "./anchor.tsx";
import { CutCard, SignersCard } from "./certificate.tsx";
import "./epoch.css";
import { FlowCard } from "./flow.tsx";
import { WeightsCard } from "./heat-map.tsx";
import { loadEpoch, type EpochRecord } from "./load.ts";
import { FactorsCard } from "./marking.tsx";
import { validates } from "./matrix.ts";
import { EvidenceCard, OperationsCard, PayoutsCard } from "./tables.tsx";

function Headline({ detail, signers }: { detail: EpochDetail; signers?: Signers }) {
  const miners = detail.rows.filter((row) => !validates(row));
  return (
    <Stats>
      <Stat
        label="Paid out"
        hint={burnedPay(detail) > 0n ? "From emission, after the burn" : "From emission"}
      >
        <Amount rao={paidOut(detail)} decimals={2} unit />
      </Stat>
      <Stat label="Miners paid" hint={`Of ${plural(miners.length, "miner")}`}>
        {formatCount(miners.filter((row) => BigInt(row.paid_rao) > 0n).length)}
      </Stat>
      <Stat
        label="Signers"
        hint={signers && `${formatPercent(ratio(signers.signed_rao, signers.total_rao), 1)} of the stake`}
      >
        {detail.signers}
        {signers && ` of ${signers.members.length}`}
      </Stat>
      <Stat
        label="Closed"
        hint={
          <>
            <Ago time={detail.time} />
            {detail.latency_ms !== null &&
              `; certified ${formatDuration(detail.latency_ms)} after its deadline`}
          </>
        }
      >
        {new Date(detail.time).toLocaleTimeString("en-GB")}
      </Stat>
    </Stats>
  );
}

function Complete({ detail, payouts, signers }: Extract<EpochRecord, { kind: "complete" }>) {
  return (
    <>
      <Headline detail={detail} signers={signers} />
      <StandingsCard outcome={detail} epoch={detail.epoch} />
      <WeightsCard detail={detail} />
      <FactorsCard rows={detail.rows} />
      {payouts && <FlowCard payouts={payouts} rows={detail.rows} />}
      <PayoutsCard detail={detail} />
      <div class={detail.operations.length > 0 ? "stack" : "grid-2"}>
        <OperationsCard detail={detail} />
        <EvidenceCard detail={detail} />
      </div>
      <SignersCard detail={detail} signers={signers} />
      <div class="grid-2">
        <CutCard summary={detail} kinds={detail.item_kinds} />
        <AnchorCard epoch={detail.epoch} />
      </div>
    </>
  );
}

function ProofLink({ epoch }: { epoch: number }) {
  return useHasEras() && <a href={href("/verify", { epoch })}>Prove a payout of this epoch</a>;
}

function Stored({ record }: { record: EpochRecord }) {
  const oldest = (
    <>
      Its results begin with <EpochLink epoch={useNode().first_epoch} />; an archive node has the earlier
      ones. <ProofLink epoch={record.epoch} />
    </>
  );
  if (record.kind === "complete") return <Complete {...record} />;
  if (record.kind === "missing") {
    return (
      <Card>
        <Empty title="This epoch is not stored on this node">
          The node joined from a later snapshot, or has pruned it. {oldest}
        </Empty>
      </Card>
    );
  }
  if (record.epoch === 0) {
    return (
      <>
        <Card>
          <Empty title="This is genesis">
            Epoch 0 follows from the subnet’s manifest. It has no weights and no signers, and it pays nothing.
          </Empty>
        </Card>
        <CutCard summary={record.summary} />
      </>
    );
  }
  return (
    <>
      <Card>
        <Empty title="The results of this epoch are not stored">This node keeps only its cut. {oldest}</Empty>
      </Card>
      <div class="grid-2">
        <CutCard summary={record.summary} />
        <AnchorCard epoch={record.epoch} />
      </div>
    </>
  );
}

function Future({ epoch }: { epoch: number }) {
  const status = useStatus();
  const syncing = !status.current || (status.behind ?? 0) >= epoch;
  const when = useCountdown()(epoch);
  return (
    <Card>
      <Empty
        title={
          syncing
            ? "This node has not reached this epoch yet"
            : epoch === status.closing
              ? "This epoch is in progress"
              : "This epoch is in the future"
        }
      >
        The latest certified one here is <EpochLink epoch={status.epoch} />. This page fills in when epoch{" "}
        {epoch} arrives{when}.
      </Empty>
    </Card>
  );
}

function Steps({ epoch, following }: { epoch: number; following: boolean }) {
  const query = useQuery();
  const latest = useStatus().epoch;
  const to = (target: number) =>
    href(`/epoch/${target}`, { order: query.get("order"), sort: query.get("sort") });
  return (
    <>
      {epoch > 0 && (
        <a class="button" href={to(epoch - 1)}>
          <Icon name="left" />
          Previous
        </a>
      )}
      {!following && epoch <= latest && (
        <a class="button" href={to(epoch + 1)}>
          Next
          <Icon name="right" />
        </a>
      )}
      {following ? (
        <a class="button" href={href(`/epoch/${epoch}`, Object.fromEntries(query))}>
          Stay on this epoch
        </a>
      ) : (
        <a class="button" href={links.epoch("latest")}>
          Follow the latest
        </a>
      )}
    </>
  );
}

export function Epoch({ param }: ViewProps) {
  const node = useNode();
  const latest = useStatus().epoch;
  const following = param === "latest";
  const wanted = following ? latest : parseIndex(param);
  const available = wanted !== null && wanted <= latest;
  const record = useLoad(
    available ? param : null,
    (signal) => loadEpoch((following ? live.value.status?.epoch : wanted) ?? 0, node, signal),
    { live: following },
  );
  const eyebrow = <a href={href("/epochs")}>All epochs</a>;
  if (wanted === null) {
    return (
      <>
        <PageHeader title="Epoch" eyebrow={eyebrow} />
        <Card>
          <Empty title="This is not an epoch number">
            Use a whole number, or open <a href={links.epoch("latest")}>the latest epoch</a>.
          </Empty>
        </Card>
      </>
    );
  }
  const epoch = record.data?.epoch ?? wanted;
  return (
    <>
      <PageHeader
        title={`Epoch ${epoch}`}
        eyebrow={eyebrow}
        badges={following && <Badge tone="accent">Following the latest</Badge>}
        actions={<Steps epoch={epoch} following={following} />}
      />
      {available ? (
        <Async of={record} what="the epoch">
          {(data) => <Stored record={data} />}
        </Async>
      ) : (
        <Future epoch={epoch} />
      )}
    </>
  );
}
