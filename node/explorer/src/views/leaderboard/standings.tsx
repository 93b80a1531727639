// The standings in the header of an epoch's result.
import type { ComponentChildren } from "preact";
import { useBoard } from "../../api/hooks.ts";
import type { Contender, Outcome, Standings } from "../../api/types.ts";
import { Amount, Card, Named, Stat, UidLink } from "../../ui/index.ts";
import { TrackPayTable } from "../tracks/tables.tsx";
import { burnedPay, standingsHints } from "./contest.ts";
import { CountedEpochs, HoldGauge } from "./gauges.tsx";
import { Estimate } from "./parts.tsx";

export const NOT_COUNTED =
  "Validators with half of the stake or more brought no new evaluation, so no challenge advanced.";

interface Naming {
  /** False for the uids of another subnet. */
  linked?: boolean;
  identityOf?: (uid: number) => { hotkey: string; name: string | null } | null;
}

function Name({ uid, linked = true, identityOf }: Naming & Contender) {
  const identity = identityOf?.(uid);
  return (
    <span class="entrant">
      {linked ? <UidLink uid={uid} /> : `uid ${uid}`}{" "}
      {identity?.name && <Named hotkey={identity.hotkey} name={identity.name} />}
    </span>
  );
}

function Contenders({ standings, epoch, ...naming }: Naming & { standings: Standings; epoch?: number }) {
  const { leader, challenger, hold } = standings;
  const board = useBoard();
  const [leaderHint, challengerHint] = standingsHints(standings, board, epoch);
  const counted = challenger && { epochs: challenger.epochs, hold };
  const trial = board.challengers.find(({ uid }) => epoch === board.epoch && uid === challenger?.uid);
  return (
    <>
      <Stat label="Leader" hint={leaderHint}>
        {leader ? <Name {...leader} {...naming} /> : "None"}
      </Stat>
      <Stat label="Challenger" hint={challengerHint}>
        {challenger ? <Name {...challenger} {...naming} /> : "None"}
      </Stat>
      {counted && (
        <Stat
          label="Counted"
          hint={
            <>
              <HoldGauge {...counted} />
              <Estimate of={trial} />
            </>
          }
        >
          <CountedEpochs {...counted} />
        </Stat>
      )}
    </>
  );
}

interface StandingsCardProps extends Naming {
  outcome: Outcome;
  /** The epoch of this subnet, to add the true leads that the leaderboard has for it. */
  epoch?: number;
  hint?: string;
  actions?: ComponentChildren;
}

/** Renders nothing for an epoch in which neither `[payout]` nor tracks had an effect. */
export function StandingsCard({ outcome, epoch, hint, actions, ...naming }: StandingsCardProps) {
  const { standings, tracks } = outcome;
  const burned = burnedPay(outcome);
  if (tracks) {
    return (
      <Card title="Tracks" hint={hint} actions={actions}>
        <TrackPayTable tracks={tracks} linked={naming.linked} />
        {burned > 0n && (
          <p class="hint">
            <Amount rao={burned} unit /> of the miners’ pay were burned.
          </p>
        )}
      </Card>
    );
  }
  if (!standings && burned === 0n) return null;
  return (
    <Card title={standings ? "Standings" : "Burn"} hint={hint} actions={actions}>
      <dl class="standings">
        {standings && <Contenders standings={standings} epoch={epoch} {...naming} />}
        <Stat label="Burned pay" hint="Of the miners’ part">
          <Amount rao={burned} unit />
        </Stat>
      </dl>
      {standings?.counted === false && (standings.leader ?? standings.challenger) && (
        <p class="hint">This epoch did not count. {NOT_COUNTED}</p>
      )}
    </Card>
  );
}
