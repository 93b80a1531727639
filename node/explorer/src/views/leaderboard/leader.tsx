// The leader, or why there is none.
import { nodeNow } from "../../api/client.ts";
import { useNode, useOptional, useStatus, useSubnet } from "../../api/hooks.ts";
import type { EpochDetail, Leaderboard, LeaderRow } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Amount, EpochLink, formatDuration, Hash, plural, Stat, Text, UidLink } from "../../ui/index.ts";
import { useOffers } from "../front/downloads.tsx";
import {
  answersTasks,
  formatEpochs,
  formatPpm,
  formatTarget,
  hasHeats,
  isCompetition,
  poolOf,
  qualifyingScore,
  targetNote,
} from "./contest.ts";
import { LeaderOffer } from "./leader-offer.tsx";
import { Lead, sourceOf } from "./parts.tsx";

function Burned({ board }: { board: Leaderboard }) {
  return (
    <Stat label="Burned pay" hint={`In epoch ${board.epoch}${board.track ? ", of all tracks" : ""}`}>
      <Amount rao={board.burned_pay_rao} decimals={2} unit />
    </Stat>
  );
}

function Figures({ board, leader }: { board: Leaderboard; leader: LeaderRow }) {
  // A halt makes epochs longer than planned, so the time comes from the epoch of the win.
  const path = leader.since <= useStatus().epoch ? `v1/epochs/${leader.since}` : null;
  const won = useOptional<EpochDetail>(path, { live: false }).data;
  const target = board.score_to_beat;
  const over =
    leader.scores?.lead_ppm == null ? "Over the last leader" : `In score; ${sourceOf(leader.scores)}`;
  const burns = (board.payout?.burn_ppm ?? 0) > 0;
  return (
    <dl class="leader-figures">
      <Stat
        label="Has led for"
        hint={
          <>
            {plural(leader.epochs, "epoch")}, since <EpochLink epoch={leader.since} />
          </>
        }
      >
        {won ? formatDuration(nodeNow() - won.time - (won.latency_ms ?? 0)) : plural(leader.epochs, "epoch")}
      </Stat>
      <Stat label="Won by" hint={leader.lead_ppm === 0 ? "It had no leader to beat" : over}>
        {leader.lead_ppm === 0 ? "Unopposed" : <Lead {...leader} />}
      </Stat>
      <Stat label="Share" hint={`Of ${poolOf(board)}${burns ? ", after the burn" : ""}`}>
        {formatPpm(leader.share_ppm)}
      </Stat>
      {target ? (
        <Stat
          label="Score to beat"
          hint={`${targetNote(target.score_ppm, board) ?? "Includes the margin"}; ${sourceOf(target)}`}
        >
          {formatTarget(target.score_ppm)}
        </Stat>
      ) : (
        !isCompetition(board) && (
          <Stat label="Margin to beat" hint={`Over ${plural(board.payout?.hold ?? 0, "counted epoch")}`}>
            {formatPpm(board.margin_ppm)}
          </Stat>
        )
      )}
      {BigInt(board.burned_pay_rao) > 0n && <Burned board={board} />}
    </dl>
  );
}

function Vacant({ board }: { board: Leaderboard }) {
  const hold = formatEpochs(board.payout?.hold ?? 0, useSubnet().epoch_ms);
  return (
    <section class="leader inverse">
      <div class="leader-about">
        <p class="eyebrow">Leader</p>
        <h2>{board.former_leaders.length > 0 ? "The lead is vacant" : "No leader yet"}</h2>
        <p class="muted">
          {isCompetition(board)
            ? `The ${hasHeats(board) ? "best entry of a heat" : "first submission"} takes the lead, if it scores ${qualifyingScore(board)}.`
            : `The first miner that has weight for ${hold} in a row takes the lead.`}{" "}
          Until then, {poolOf(board)} is burned.
        </p>
      </div>
      <dl class="leader-figures">
        <Burned board={board} />
      </dl>
    </section>
  );
}

function Entry({ board, leader }: { board: Leaderboard; leader: LeaderRow }) {
  const { playground } = useNode();
  return (
    <div class="leader-submission">
      <LeaderOffer offer={useOffers().leader} />
      {playground && answersTasks(board) && !leader.private && (
        <a href={href("/playground", { track: board.track?.name })}>Try it in the playground</a>
      )}
    </div>
  );
}

export function LeaderCard({ board }: { board: Leaderboard }) {
  const { leader } = board;
  if (!leader) return <Vacant board={board} />;
  return (
    <section class="leader inverse">
      <div class="leader-about">
        <p class="eyebrow">Leader</p>
        <h2>{leader.name === null ? `Uid ${leader.uid}` : <Text>{leader.name}</Text>}</h2>
        <p class="row">
          {leader.uid !== null && <UidLink uid={leader.uid} />}
          <Hash value={leader.hotkey} what="hotkey" />
          {leader.name !== null && <span class="muted">self-declared name</span>}
        </p>
      </div>
      <Figures board={board} leader={leader} />
      {leader.commitment !== null && <Entry board={board} leader={leader} />}
    </section>
  );
}
