// The leader, or why there is none.
import { useNode, useSubnet } from "../../api/hooks.ts";
import type { Leaderboard, LeaderRow } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Amount, EpochLink, Hash, plural, Stat, Text, UidLink } from "../../ui/index.ts";
import { shellWord } from "../join/text.ts";
import {
  answersTasks,
  formatEpochs,
  formatPpm,
  formatScore,
  isCompetition,
  poolOf,
  qualifyingScore,
} from "./contest.ts";
import { Command, Lead, sourceOf, Submission } from "./parts.tsx";

function downloadCommand({ track }: Leaderboard): string {
  const which = track ? ` leader:${shellWord(track.name)}` : "";
  return `ganglion submission download${which} --output leader`;
}

function Burned({ board }: { board: Leaderboard }) {
  return (
    <Stat label="Burned pay" hint={`In epoch ${board.epoch}${board.track ? ", of all tracks" : ""}`}>
      <Amount rao={board.burned_pay_rao} decimals={2} unit />
    </Stat>
  );
}

function Figures({ board, leader }: { board: Leaderboard; leader: LeaderRow }) {
  const { epoch_ms } = useSubnet();
  const target = board.score_to_beat;
  const over =
    leader.scores?.lead_ppm == null ? "Over the last leader" : `In score; ${sourceOf(leader.scores)}`;
  const burns = (board.payout?.burn_ppm ?? 0) > 0;
  return (
    <dl class="leader-figures">
      <Stat label="Leads since" hint={formatEpochs(leader.epochs, epoch_ms)}>
        <EpochLink epoch={leader.since} />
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
          hint={`${target.score_ppm < 1e6 ? "Includes the margin" : "No score exceeds 1"}; ${sourceOf(target)}`}
        >
          {formatScore(target.score_ppm)}
        </Stat>
      ) : (
        <Stat label="Margin to beat" hint={`Over ${plural(board.payout?.hold ?? 0, "counted epoch")}`}>
          {formatPpm(board.margin_ppm)}
        </Stat>
      )}
      {BigInt(board.burned_pay_rao) > 0n && <Burned board={board} />}
    </dl>
  );
}

function Vacant({ board }: { board: Leaderboard }) {
  const hold = plural(board.payout?.hold ?? 0, "counted epoch");
  return (
    <section class="leader inverse">
      <div class="leader-about">
        <p class="eyebrow">Leader</p>
        <h2>{board.former_leaders.length > 0 ? "The lead is vacant" : "No leader yet"}</h2>
        <p class="muted">
          {isCompetition(board)
            ? `The first submission that scores ${qualifyingScore(board)} in a trial of ${hold} takes the lead.`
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

export function LeaderCard({ board }: { board: Leaderboard }) {
  const { playground } = useNode();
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
      {leader.commitment !== null && (
        <div class="leader-submission">
          <span>
            <span class="muted">Submission</span> <Submission {...leader} />
          </span>
          {leader.private ? (
            <span>Private until epoch {leader.released_at}</span>
          ) : (
            <Command text={downloadCommand(board)} />
          )}
          {playground && answersTasks(board) && !leader.private && (
            <a href={href("/playground", { track: board.track?.name })}>Try it in the playground</a>
          )}
        </div>
      )}
    </section>
  );
}
