// One participant, by uid or hotkey: what it earns, and why.
import {
  BoardContext,
  useApi,
  useBoard,
  useBoards,
  useLoad,
  useNode,
  useStatus,
  useSubnet,
} from "../../api/hooks.ts";
import type { MetagraphRow, Rounds, Seat } from "../../api/types.ts";
import { href, parseIndex, type ViewProps } from "../../app/router.ts";
import {
  AsOf,
  Async,
  Badge,
  Card,
  Empty,
  formatFraction,
  Hash,
  Named,
  Notice,
  PageDetails,
  PageHeader,
  RoleBadge,
  Text,
} from "../../ui/index.ts";
import { RecordNotice } from "../account/record-notice.tsx";
import { burnUid, isCompetition } from "../leaderboard/contest.ts";
import { PlaceBadge } from "../leaderboard/parts.tsx";
import { SeatBadge, useSeats } from "../network/seats.tsx";
import { PrizePayCard } from "../prize/pay.tsx";
import { Answers } from "./answers.tsx";
import { Contestant } from "./contestant.tsx";
import { HistoryCard } from "./history.tsx";
import { loadProfile, type Profile } from "./load.ts";
import { MarkingCard } from "./marking.tsx";
import "./participant.css";
import { replacementRisk } from "./replacement.ts";
import { RoundsCard } from "./rounds.tsx";
import { GivenScoresCard, ROUNDS_KEPT } from "./score-chart.tsx";
import { ScoresCard } from "./scores.tsx";
import { RecordCard, SubmissionCards } from "./submission.tsx";
import { Headline, MembershipCard, YumaFigures } from "./summary.tsx";
import { WeightsGiven, WeightsReceived } from "./weights.tsx";

const ROUNDS = "v1/rounds?limit=6";
/** A validator's report on a round has a row for each miner. This bounds the rows of one request. */
const REPORT_ROWS = 8_192;

/** The rounds in which this node saw a miner's scores: as that miner, or as a validator. */
function useScoredRounds({ row, rows }: Profile, own: boolean): Rounds | undefined {
  const { hotkey } = useStatus();
  const validates = rows.some((one) => one.hotkey === hotkey && one.role === "validator");
  const { external_weights } = useSubnet();
  const isWanted = useNode().access === "full" && !external_weights && row.role === "miner";
  const limit = own ? ROUNDS_KEPT : Math.min(ROUNDS_KEPT, Math.ceil(REPORT_ROWS / rows.length));
  return useApi<Rounds>(isWanted && (own || validates) ? `v1/rounds?limit=${limit}` : null).data;
}

function Badges({ row, own, seat }: { row: MetagraphRow; own: boolean; seat?: Seat }) {
  const validator = row.role === "validator";
  return (
    <>
      <RoleBadge role={row.role} />
      <PlaceBadge uid={row.uid} />
      {own && <Badge tone="accent">This node</Badge>}
      <SeatBadge seat={seat} />
      {validator && !row.permit && <Badge tone="warn">No permit</Badge>}
      {validator && !row.active && <Badge tone="warn">Inactive</Badge>}
    </>
  );
}

function Registered({ profile, own, seat }: { profile: Profile; own: boolean; seat?: Seat }) {
  const { row, epoch, standing } = profile;
  const full = useNode().access === "full";
  const board = useBoard();
  const isEntrant = isCompetition(board) && row.role === "miner";
  const { external_weights } = useSubnet();
  const hasRounds = own && !isEntrant && !external_weights;
  const rounds = useApi<Rounds>(hasRounds && full ? ROUNDS : null);
  const scored = useScoredRounds(profile, own);
  const risk = replacementRisk(profile, ...useBoards());
  // The burn uid and a miner on a retired track cannot win, and `Answers` tells them why.
  const isContestant = isEntrant && burnUid(board) !== row.uid && board.track?.share_ppm !== 0;
  const prizePay = row.role === "miner" && <PrizePayCard whose={`uid=${row.uid}`} />;
  const ledger = (
    <>
      <Answers profile={profile} rounds={rounds.data} />
      {scored && hasRounds && <ScoresCard rounds={scored} />}
      {scored && !own && <GivenScoresCard rounds={scored.rounds} hotkey={row.hotkey} />}
      {isEntrant && !isContestant && <SubmissionCards uid={row.uid} />}
      {isEntrant && <RecordCard uid={row.uid} />}
      {row.marking && <MarkingCard marking={row.marking} />}
      <HistoryCard row={row} epoch={epoch} />
      {standing &&
        (row.role === "validator" ? (
          <WeightsGiven standing={standing} />
        ) : (
          <WeightsReceived standing={standing} />
        ))}
      {hasRounds && <RoundsCard rounds={rounds} />}
      <MembershipCard profile={profile} seat={seat} />
    </>
  );
  return (
    <>
      {risk?.urgent && (
        <Notice tone="warn" title={`${risk.title}.`}>
          {risk.text}
        </Notice>
      )}
      <RecordNotice />
      {burnUid(board) === row.uid && (
        <Notice tone="accent" title="This is the burn uid: its incentive is burned.">
          Validators weigh it to burn a part of the miners’ pay. Its incentive in epoch {epoch} was{" "}
          {formatFraction(row.incentive)}.{row.role === "validator" && " It earns dividends as usual."}
        </Notice>
      )}
      {isContestant ? (
        <>
          <Contestant profile={profile} />
          {prizePay}
          <SubmissionCards uid={row.uid} />
          <PageDetails about="Incentive, consensus weight, commitment, history and keys">
            <YumaFigures {...profile} />
            {ledger}
          </PageDetails>
        </>
      ) : (
        <>
          <Headline {...profile} />
          {prizePay}
          {ledger}
        </>
      )}
    </>
  );
}

function Unregistered({ uid }: { uid: number | null }) {
  return (
    <Card>
      <Empty title={uid === null ? "No participant has this hotkey" : `No participant has uid ${uid}`}>
        It has not registered, or its participant has left. The <a href={href("/metagraph")}>metagraph</a>{" "}
        lists all others.
        <AsOf />
      </Empty>
    </Card>
  );
}

export function Participant({ param }: ViewProps) {
  const node = useNode();
  const { hotkey } = useStatus();
  const asked = parseIndex(param);
  const profile = useLoad(param, (signal) => loadProfile(asked ?? param, node, signal));
  const row = profile.data?.row;
  const linked = profile.data?.linked;
  const uid = row?.uid ?? asked;
  const own = row?.hotkey === hotkey;
  const defaultBoard = useBoard();
  const name = profile.data?.name;
  const seat = useSeats()?.seats.find((one) => one.hotkey === row?.hotkey);
  return (
    <>
      <PageHeader
        title={uid === null ? "Participant" : `Uid ${uid}`}
        eyebrow={<a href={href("/metagraph")}>All participants</a>}
        badges={row && <Badges row={row} own={own} seat={seat} />}
      >
        {row && <Named hotkey={row.hotkey} name={name} what="hotkey" />}
        {name && " (self-declared name)"}
        {linked && (
          <>
            {" "}
            linked to <Hash value={linked} what="linked hotkey" />
          </>
        )}
        {own && node.worker_name !== null && (
          <>
            {" "}
            runs <Text>{node.worker_name}</Text>
          </>
        )}
      </PageHeader>
      <Async of={profile} what="the participant">
        {(data) =>
          data ? (
            <BoardContext.Provider value={data.board ?? defaultBoard}>
              <Registered profile={data} own={own} seat={seat} />
            </BoardContext.Provider>
          ) : (
            <Unregistered uid={asked} />
          )
        }
      </Async>
    </>
  );
}
