import { useCondition } from "../../api/condition.ts";
import {
  useApi,
  useBoard,
  useBoards,
  useNode,
  useRecentEpochs,
  useStatus,
  useSubnet,
} from "../../api/hooks.ts";
import type { Metagraph, MetagraphRow } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Badge, useTitle } from "../../ui/index.ts";
import { RecordNotice } from "../account/record-notice.tsx";
import { AboutCard, usePackages } from "../join/package.tsx";
import { answersTasks, hasLeaderRule, isCompetition } from "../leaderboard/contest.ts";
import { CurrentStandings } from "../leaderboard/current.tsx";
import { EpochDial } from "./dial.tsx";
import { Emission, Quorum } from "./figures.tsx";
import { Leaders } from "./leaders.tsx";
import { Anchors, NodeHealth } from "./node.tsx";
import "./overview.css";
import { RecentEpochs } from "./recent.tsx";
import { mechanism, purpose, verdict } from "./summary.ts";

function Summary({ rows }: { rows: MetagraphRow[] | undefined }) {
  const subnet = useSubnet();
  const board = useBoard();
  const boards = useBoards();
  const served = boards.find(answersTasks);
  const status = useStatus();
  const { tone, title, reason } = verdict(useCondition(), status, useRecentEpochs(), rows, ...boards);
  return (
    <div class="hero-text">
      <p class="verdict">
        <Badge tone={tone}>{title}</Badge> {reason}
      </p>
      <h1>{purpose(subnet, rows, status.scoring, board.tracks?.length)}.</h1>
      <p class="muted">{mechanism(subnet, board)}</p>
      <div class="row">
        {useNode().playground && !subnet.external_weights && served && (
          <a class="button primary" href={href("/playground", { track: served.track?.name })}>
            {isCompetition(board) ? "Try the leader" : "Try the miners"}
          </a>
        )}
        {hasLeaderRule(board) && (
          <a class="button" href="#/leaderboard">
            See who leads
          </a>
        )}
        <a class="button" href="#/verify">
          Verify a payout
        </a>
        <a class="button" href="#/join">
          How to join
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
      <RecordNotice />
      <AboutCard packages={usePackages().data} />
      <CurrentStandings outcome={metagraph.data} />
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
