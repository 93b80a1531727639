// Who leads, who challenges, and what waits in the queue.
import { useBoard } from "../../api/hooks.ts";
import type { Leaderboard as Board } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import {
  Amount,
  Card,
  Empty,
  EpochLink,
  NAMES_NOTE,
  Notice,
  PageHeader,
  Stat,
  Stats,
  Text,
} from "../../ui/index.ts";
import { RecordNotice } from "../account/record-notice.tsx";
import { EnterCard, FormatCard, Prize } from "../join/entering.tsx";
import { AboutCard, usePackages } from "../join/package.tsx";
import { TrackSelector } from "../tracks/selector.tsx";
import { ChallengersCard } from "./challengers.tsx";
import { formatPpm, formatScore, hasLeaderRule, isCompetition } from "./contest.ts";
import { HistoryCard } from "./history.tsx";
import { LeaderCard } from "./leader.tsx";
import { Progress, ScoresCard } from "./scores.tsx";
import { NOT_COUNTED } from "./standings.tsx";
import { QueueCard, VerdictsCard } from "./submissions.tsx";

function Proportional({ board: { payout, burned_pay_rao, epoch } }: { board: Board }) {
  return (
    <>
      {payout && (
        <Stats>
          <Stat
            label="Burn"
            hint={payout.burn_uid == null ? "Of the miners’ pay" : "Of what the burn uid leaves"}
          >
            {formatPpm(payout.burn_ppm)}
          </Stat>
          {payout.burn_uid != null && (
            <Stat label="Burn uid" hint="Its incentive is burned">
              {payout.burn_uid}
            </Stat>
          )}
          <Stat label="Burned pay" hint={`In epoch ${epoch}`}>
            <Amount rao={burned_pay_rao} unit />
          </Stat>
        </Stats>
      )}
      <Card>
        <Empty title="This subnet has no leader rule">
          Its miners are paid by incentive. The <a href={href("/metagraph", { role: "miner" })}>metagraph</a>{" "}
          ranks them.
        </Empty>
      </Card>
    </>
  );
}

/** The top of a competition's front page. */
function ForEntrants({ board }: { board: Board }) {
  const packages = usePackages().data;
  const target = board.score_to_beat;
  return (
    <>
      <PageHeader
        title="Leaderboard"
        actions={
          <a class="button primary" href={href("/join", { track: board.track?.name })}>
            Submit an entry
          </a>
        }
      >
        The leader earns{" "}
        <strong>
          <Prize />
        </strong>
        .{" "}
        {target ? (
          <>
            After <EpochLink epoch={board.epoch} />, the score to beat is{" "}
            <strong>{formatScore(target.score_ppm)}</strong>.
          </>
        ) : (
          !board.leader && "The lead is vacant."
        )}
      </PageHeader>
      <TrackSelector />
      <ScoresCard board={board} />
      <AboutCard packages={packages} withReadme />
      <div class="grid-2">
        <FormatCard current={packages?.current} />
        <EnterCard />
      </div>
      <RecordNotice />
    </>
  );
}

function Contest({ board }: { board: Board }) {
  return (
    <>
      {!isCompetition(board) && <TrackSelector />}
      <LeaderCard board={board} />
      {board.counted === false && (
        <Notice tone="warn" title={`Epoch ${board.epoch} did not count.`}>
          {NOT_COUNTED}
        </Notice>
      )}
      {isCompetition(board) && <Progress board={board} />}
      <ChallengersCard board={board} />
      {isCompetition(board) && (
        <div class="grid-2 leaderboard-submissions">
          <QueueCard board={board} />
          <VerdictsCard board={board} />
        </div>
      )}
      <HistoryCard board={board} />
    </>
  );
}

export function Leaderboard() {
  const board = useBoard();
  return (
    <>
      {isCompetition(board) ? (
        <ForEntrants board={board} />
      ) : (
        <PageHeader title="Leaderboard">
          The standings after <EpochLink epoch={board.epoch} />.{hasLeaderRule(board) && ` ${NAMES_NOTE}`}
        </PageHeader>
      )}
      {hasLeaderRule(board) ? <Contest board={board} /> : <Proportional board={board} />}
      {board.payout && (
        <Card title="The rule" actions={<a href="#/parameters">All parameters</a>}>
          <ul class="leaderboard-rule">
            {board.rule.map((text) => (
              <li>
                <Text>{text}</Text>
              </li>
            ))}
          </ul>
        </Card>
      )}
    </>
  );
}
