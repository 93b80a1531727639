// The standings in the header of an epoch's result.
import type { ComponentChildren } from "preact";
import type { Contender, PayoutOutcome, Standings } from "../../api/types.ts";
import { Amount, Card, Named, plural, Stat, UidLink } from "../../ui/index.ts";
import { burnedPay, formatCappedLead, formatPpm, formatTrueLead } from "./contest.ts";
import { formatProgress, HoldGauge } from "./gauges.tsx";
import "./leaderboard.css";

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

function leaderHint({ leader, margin_ppm }: Standings): string {
  if (!leader) return "The miners’ pay is burned";
  const won = leader.lead_ppm === 0 ? "" : `; won by ${formatTrueLead(leader, margin_ppm)}`;
  return `For ${plural(leader.epochs, "epoch")}${won}`;
}

function challengerHint({ leader, challenger, margin_ppm }: Standings): string | null {
  if (!leader) return null;
  const margin = formatPpm(margin_ppm);
  return challenger && (challenger.epochs > 0 || challenger.lead_ppm !== 0)
    ? `Lead ${formatCappedLead(challenger.lead_ppm, margin_ppm)}; needs over ${margin}`
    : `Needs over ${margin}`;
}

function Contenders({ standings, ...naming }: Naming & { standings: Standings }) {
  const { leader, challenger, hold } = standings;
  return (
    <>
      <Stat label="Leader" hint={leaderHint(standings)}>
        {leader ? <Name {...leader} {...naming} /> : "None"}
      </Stat>
      <Stat label="Challenger" hint={challengerHint(standings)}>
        {challenger ? <Name {...challenger} {...naming} /> : "None"}
      </Stat>
      {challenger && (
        <Stat label="Counted" hint={<HoldGauge epochs={challenger.epochs} hold={hold} />}>
          {formatProgress(challenger.epochs, hold)}
        </Stat>
      )}
    </>
  );
}

interface StandingsCardProps extends Naming {
  outcome: PayoutOutcome;
  hint?: string;
  actions?: ComponentChildren;
}

/** Renders nothing for an epoch in which `[payout]` had no effect. */
export function StandingsCard({ outcome, hint, actions, ...naming }: StandingsCardProps) {
  const { standings } = outcome;
  const burned = burnedPay(outcome);
  if (!standings && burned === 0n) return null;
  return (
    <Card title={standings ? "Standings" : "Burn"} hint={hint} actions={actions}>
      <dl class="standings">
        {standings && <Contenders standings={standings} {...naming} />}
        <Stat label="Burned pay" hint="Of the miners’ part">
          <Amount rao={burned} unit />
        </Stat>
      </dl>
      {standings?.counted === false && <p class="hint">This epoch did not count. {NOT_COUNTED}</p>}
    </Card>
  );
}
