// Every miner's score and pay and, under the leader rule, who leads, who challenges and what waits.
import { useBoard } from "../../api/hooks.ts";
import type { Leaderboard as Board } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import {
  Amount,
  Card,
  EpochLink,
  Notice,
  PageDetails,
  PageHeader,
  Stat,
  Stats,
  Text,
} from "../../ui/index.ts";
import { RecordNotice } from "../account/record-notice.tsx";
import { TrackTiles } from "../tracks/tiles.tsx";
import { ChallengersCard } from "./challengers.tsx";
import { formatPpm, formatTarget, goalOf, hasLeaderRule, isCompetition, targetNote } from "./contest.ts";
import { CommitmentsCard, HistoryCard } from "./history.tsx";
import { LeaderCard } from "./leader.tsx";
import { ProgressCard } from "./progress.tsx";
import { ScoresCard } from "./scores.tsx";
import { NOT_COUNTED } from "./standings.tsx";
import { QueueCard, VerdictsCard } from "./submissions.tsx";
import { TaskCard } from "./task.tsx";

const PAGE_SIZE = 25;

function Burn({ board: { payout, burned_pay_rao, epoch } }: { board: Board }) {
  if (!payout) return null;
  return (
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
  );
}

function Contest({ board }: { board: Board }) {
  // With nobody to evaluate, an epoch that does not count is no loss.
  const isEmpty = !board.leader && board.challengers.length === 0;
  return (
    <>
      <LeaderCard board={board} />
      {board.counted === false && !isEmpty && !board.heat?.awaits_round && (
        <Notice tone="warn" title={`Epoch ${board.epoch} did not count.`}>
          {NOT_COUNTED}
        </Notice>
      )}
      <ChallengersCard board={board} />
    </>
  );
}

function Rule({ board }: { board: Board }) {
  if (!board.payout) return null;
  return (
    <Card title="The rule" actions={<a href="#/parameters">All parameters</a>}>
      <ul class="leaderboard-rule">
        {board.rule.map((text) => (
          <li>
            <Text>{text}</Text>
          </li>
        ))}
      </ul>
    </Card>
  );
}

/** A contestant looks for its own entry, so the entries come before the history and the rules. */
function Entries({ board }: { board: Board }) {
  return (
    <>
      <Contest board={board} />
      <QueueCard board={board} />
      <VerdictsCard board={board} />
      <ProgressCard board={board} />
      <HistoryCard board={board} />
      <PageDetails about="The task’s settings, the full rule and the leaders’ commitments">
        <TaskCard board={board} />
        <Rule board={board} />
        <CommitmentsCard board={board} />
      </PageDetails>
    </>
  );
}

function LiveMiners({ board }: { board: Board }) {
  return (
    <>
      <ProgressCard board={board} />
      {hasLeaderRule(board) ? (
        <>
          <Contest board={board} />
          <HistoryCard board={board} />
          <TaskCard board={board} />
        </>
      ) : (
        <Burn board={board} />
      )}
      <Rule board={board} />
    </>
  );
}

export function Leaderboard() {
  const board = useBoard();
  const target = board.ranking.score_to_beat_ppm;
  const note = targetNote(target, board);
  const join = (
    <a class="button primary" href={href("/join", { track: board.track?.name })}>
      {isCompetition(board) ? "Submit an entry" : "How to join"}
    </a>
  );
  return (
    <>
      <PageHeader title="Leaderboard" actions={join}>
        The standings after <EpochLink epoch={board.epoch} />.{" "}
        {target !== null && (
          <>
            The score to beat is <strong>{formatTarget(target)}</strong>.{note && ` ${note}.`}
          </>
        )}
        {isCompetition(board) && ` To win, an entry must ${goalOf(board)}.`}
      </PageHeader>
      <RecordNotice />
      <TrackTiles />
      <ScoresCard board={board} title="Miners" pageSize={PAGE_SIZE} />
      {isCompetition(board) ? <Entries board={board} /> : <LiveMiners board={board} />}
    </>
  );
}
