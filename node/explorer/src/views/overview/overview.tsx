import { useCondition } from "../../api/condition.ts";
import { useApi, useNode, useRecentEpochs, useStatus, useSubnet } from "../../api/hooks.ts";
import type { Metagraph, MetagraphRow } from "../../api/types.ts";
import { Badge, useTitle } from "../../ui/index.ts";
import { EpochDial } from "./dial.tsx";
import { Emission, Quorum } from "./figures.tsx";
import { Leaders } from "./leaders.tsx";
import { Anchors, NodeHealth } from "./node.tsx";
import "./overview.css";
import { RecentEpochs } from "./recent.tsx";
import { mechanism, purpose, verdict } from "./summary.ts";

function Summary({ rows }: { rows: MetagraphRow[] | undefined }) {
  const subnet = useSubnet();
  const { tone, title, reason } = verdict(useCondition(), useStatus(), useRecentEpochs(), rows);
  return (
    <div class="hero-text">
      <p class="verdict">
        <Badge tone={tone}>{title}</Badge> {reason}
      </p>
      <h1>{purpose(subnet, rows)}.</h1>
      <p class="muted">{mechanism(subnet)}</p>
      <div class="row">
        {useNode().playground && (
          <a class="button primary" href="#/playground">
            Try the miners
          </a>
        )}
        <a class="button" href="#/verify">
          Verify a payout
        </a>
      </div>
    </div>
  );
}

export function Overview() {
  useTitle("Overview");
  const metagraph = useApi<Metagraph>("v1/metagraph");
  return (
    <>
      <section class="hero inverse">
        <Summary rows={metagraph.data?.rows} />
        <EpochDial />
      </section>
      <div class="grid-2">
        <Emission />
        <Quorum />
      </div>
      <Leaders metagraph={metagraph} />
      <RecentEpochs />
      <div class="grid-2">
        <NodeHealth />
        <Anchors />
      </div>
    </>
  );
}
