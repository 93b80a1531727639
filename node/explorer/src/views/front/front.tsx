// The subnet's front page: its task, how good its models are, and how to join.
import { useMemo } from "preact/hooks";
import { getLarge } from "../../api/client.ts";
import { useBoard, useLoad, useOptional, useSubnet } from "../../api/hooks.ts";
import type { InvitationReport, PackageReadme, PackageStatus } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Card, Facts, useTitle } from "../../ui/index.ts";
import { RecordNotice } from "../account/record-notice.tsx";
import { JoinCommand } from "../join/commands.tsx";
import { EnterCard, FormatCard, type EnteringProps } from "../join/entering.tsx";
import { PackageFacts, Upgrade, usePackages } from "../join/package.tsx";
import { renderReadme } from "../join/readme.tsx";
import { explain, minerFlags } from "../join/roles.ts";
import { isCompetition } from "../leaderboard/contest.ts";
import { PendingCard } from "../leaderboard/pending.tsx";
import { ProgressCard } from "../leaderboard/progress.tsx";
import { ScoresCard } from "../leaderboard/scores.tsx";
import { mechanism } from "../overview/summary.ts";
import { PrizesCard } from "../prize/list.tsx";
import { usePrizes } from "../prize/hooks.ts";
import { headlineOf, payeeFlag } from "../prize/prizes.ts";
import { TrackTiles } from "../tracks/tiles.tsx";
import { trackFlag } from "../tracks/tracks.ts";
import { Banner } from "./banner.tsx";
import "./front.css";
import { SampleCard } from "./sample.tsx";

const MINERS_SHOWN = 10;

function About({ current }: { current: PackageStatus | null | undefined }) {
  const path = current && current.state !== "fetching" ? `v1/package/${current.digest}/readme` : null;
  const readme = useLoad(path, (signal) => getLarge<PackageReadme>(path ?? "", signal), { live: false }).data;
  const content = useMemo(() => renderReadme(readme?.document ?? []), [readme]);
  const how = mechanism(useSubnet(), useBoard());
  const hasReadme = content.length > 0;
  return (
    <Card
      title={hasReadme ? "About the task" : "How it works"}
      hint={hasReadme && "In the words of those who publish the subnet’s package"}
    >
      {hasReadme ? (
        <div class="readme" role="group" aria-label="README">
          {content}
          {readme?.truncated && <p class="hint">The rest of this README is in the package.</p>}
        </div>
      ) : (
        <p>{how}</p>
      )}
      {current && (
        <Facts>
          <PackageFacts {...current} />
        </Facts>
      )}
    </Card>
  );
}

function MineCard({ current, prizes }: EnteringProps) {
  const { data } = useOptional<InvitationReport>("v1/invitation");
  const board = useBoard();
  const flags = ` --mine${trackFlag(board)}${minerFlags(useSubnet(), current)}${payeeFlag(prizes)}`;
  return (
    <Card title="Join as a miner">
      <p>Install Ganglion and run this command{explain(flags)}:</p>
      <JoinCommand line="INVITATION" {...data} flags={flags} what="command to mine" />
      {data === null && <p class="muted">Ask the subnet’s founders for the invitation.</p>}
      <a href={href("/join", { track: board.track?.name })}>The price, and other ways to take part</a>
    </Card>
  );
}

export function Home() {
  useTitle("");
  const board = useBoard();
  const track = board.track?.name;
  const packages = usePackages();
  const current = packages.data?.current;
  const prizes = usePrizes();
  const results = (
    <div class="home-pair">
      <ProgressCard board={board} />
      <SampleCard key={track} packages={packages} />
    </div>
  );
  const about = (
    <div class="grid-wide home-about">
      <About current={current} />
      {isCompetition(board) ? (
        <FormatCard current={current} prizes={prizes} />
      ) : (
        <MineCard current={current} prizes={prizes} />
      )}
    </div>
  );
  return (
    <>
      <Banner current={current} prize={headlineOf(prizes)} />
      <RecordNotice />
      {packages.data?.upcoming && <Upgrade upcoming={packages.data.upcoming} />}
      <TrackTiles />
      <ScoresCard
        board={board}
        title="Leaderboard"
        pageSize={MINERS_SHOWN}
        actions={<a href={href("/leaderboard", { track })}>Full standings</a>}
      />
      {isCompetition(board) ? (
        <>
          <PendingCard board={board} />
          <PrizesCard prizes={prizes} />
          <EnterCard current={current} prizes={prizes} />
          {about}
          {results}
        </>
      ) : (
        <>
          <PrizesCard prizes={prizes} />
          {results}
          {about}
        </>
      )}
    </>
  );
}
