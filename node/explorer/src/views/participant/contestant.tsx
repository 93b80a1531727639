// The top of a contestant's page: where its entry stands.
import { useCondition } from "../../api/condition.ts";
import { useBoard, useSubnet } from "../../api/hooks.ts";
import { href } from "../../app/router.ts";
import { Amount, classes, formatCount, None, plural, Sentence, Stat, Stats } from "../../ui/index.ts";
import { PerDay } from "../account/earnings.tsx";
import { formatScore, formatTarget, targetNote } from "../leaderboard/contest.ts";
import { entryOf } from "./entry.ts";
import type { Finding } from "./finding.ts";
import type { Profile } from "./load.ts";
import { zeroScore } from "./payout-rules.ts";

const ON_HOLD: Finding = { title: "On hold", text: "The subnet certifies no epochs." };

function Answer({ question, finding: { title, text, urgent } }: { question: string; finding: Finding }) {
  return (
    <section class={classes("card contestant-answer", urgent && "urgent")}>
      <h2 class="eyebrow">{question}</h2>
      <strong>{title}</strong>
      <p>
        <Sentence>{text}</Sentence>
      </p>
    </section>
  );
}

/** The score and the rank are the leaderboard's, so that the two pages cannot disagree. */
function Figures({ row, epoch }: Profile) {
  const board = useBoard();
  const { ranking, track } = board;
  const { miners, score_to_beat_ppm: target } = ranking;
  const { score_ppm = null, rank = null } = miners.find(({ uid }) => uid === row.uid) ?? {};
  const ranked = plural(miners.filter((one) => one.rank !== null).length, "ranked miner");
  const rounds = board.leader?.uid === row.uid ? "In its latest rounds" : "The mean in its trial";
  return (
    <Stats>
      <Stat label="Score" hint={score_ppm === null ? "Not known yet" : `${rounds}; from 0 to 1`}>
        {score_ppm === null ? <None /> : formatScore(score_ppm)}
      </Stat>
      <Stat
        label="Score to beat"
        hint={
          targetNote(target, board) ?? <a href={href("/leaderboard", { track: track?.name })}>Leaderboard</a>
        }
      >
        {target === null ? <None /> : formatTarget(target)}
      </Stat>
      <Stat label="Rank" hint={rank === null ? "Given after a verdict" : `Of ${ranked}`}>
        {rank === null ? <None /> : formatCount(rank)}
      </Stat>
      <Stat label="Paid" hint={`Rewards in epoch ${epoch}`}>
        <Amount rao={row.paid_rao} unit />
      </Stat>
      <PerDay coldkey={row.coldkey} uid={row.uid} />
    </Stats>
  );
}

export function Contestant({ profile }: { profile: Profile }) {
  const board = useBoard();
  const { standing, timing, next } = entryOf(board, profile.row.uid, useSubnet());
  const isStalled = useCondition() === "stalled";
  const fault = profile.standing && zeroScore(profile.standing, board);
  return (
    <>
      <div class="grid-3">
        <Answer question="Is it better?" finding={standing} />
        <Answer question="When is the verdict?" finding={isStalled ? ON_HOLD : timing} />
        <Answer question="What next?" finding={fault ?? next} />
      </div>
      <Figures {...profile} />
    </>
  );
}
