// A participant's headline figures, keys and membership.
import { useBoard, useBoards } from "../../api/hooks.ts";
import type { MetagraphRow, Seat } from "../../api/types.ts";
import { links } from "../../app/router.ts";
import {
  Amount,
  Badge,
  Card,
  clean,
  EpochLink,
  Fact,
  Facts,
  formatAmount,
  formatCount,
  Hash,
  None,
  Percent,
  plural,
  Stat,
  Stats,
} from "../../ui/index.ts";
import { PerDay } from "../account/earnings.tsx";
import { shareDecimals } from "../epoch/matrix.ts";
import { burnUid, hasLeaderRule } from "../leaderboard/contest.ts";
import { FactorWithStatus } from "../marking/factor.tsx";
import { Heartbeat, SeatState } from "../network/seats.tsx";
import type { Profile } from "./load.ts";
import { replacementRisk } from "./replacement.ts";

const share = (value: number) => <Percent value={value} decimals={shareDecimals(value)} />;

function Incentive({ row }: { row: MetagraphRow }) {
  const board = useBoard();
  const isPay = !board.track && !hasLeaderRule(board) && burnUid(board) !== row.uid;
  return (
    <Stat label="Incentive" hint={isPay ? "Of miner rewards" : "Yuma’s value, not its pay"}>
      {share(row.incentive)}
    </Stat>
  );
}

const Consensus = ({ row }: { row: MetagraphRow }) => (
  <Stat label="Consensus" hint="Median weight, by stake">
    {share(row.consensus)}
  </Stat>
);

/** The figures that a contestant's page keeps under its details. */
export const YumaFigures = ({ row }: Profile) => (
  <Stats>
    <Incentive row={row} />
    <Consensus row={row} />
  </Stats>
);

export function Headline({ row, ranked, epoch }: Profile) {
  const board = useBoard();
  const among = board.track ? ` on track ${clean(board.track.name)}` : ", by incentive";
  return (
    <Stats>
      <Stat label="Paid" hint={`Rewards in epoch ${epoch}`}>
        <Amount rao={row.paid_rao} unit />
      </Stat>
      <PerDay coldkey={row.coldkey} uid={row.uid} />
      {row.role === "validator" ? (
        <>
          <Stat label="Dividends" hint={row.marking ? "Before the factor" : "Of validator rewards"}>
            {share(row.dividends)}
          </Stat>
          {row.marking && (
            <Stat label="Factor" hint="From cross-marking">
              <FactorWithStatus marking={row.marking} />
            </Stat>
          )}
          <Stat label="Stake" hint={`${formatAmount(row.delegated_rao, 2)} units delegated`}>
            <Amount rao={row.stake_rao} decimals={2} unit />
          </Stat>
          <Stat label="Validator trust" hint="Weight left after clipping">
            {share(row.validator_trust)}
          </Stat>
        </>
      ) : (
        <>
          <Incentive row={row} />
          <Stat label="Rank" hint={`Of ${plural(ranked, "miner")}${among}`}>
            {board.track?.share_ppm === 0 ? <None /> : formatCount(row.rank ?? ranked)}
          </Stat>
          <Consensus row={row} />
        </>
      )}
    </Stats>
  );
}

export function MembershipCard({ profile, seat }: { profile: Profile; seat?: Seat }) {
  const { row, linked, epoch } = profile;
  const risk = replacementRisk(profile, ...useBoards());
  return (
    <Card title="Keys and membership">
      <Facts>
        <Fact label="Hotkey" hint="Signs its work.">
          <Hash value={row.hotkey} what="hotkey" full />
        </Fact>
        {linked && (
          <Fact label="Linked hotkey" hint="Its sr25519 address, under which Bittensor code knows it.">
            <Hash value={linked} what="linked hotkey" full />
          </Fact>
        )}
        <Fact label="Coldkey" hint="Receives its rewards.">
          <Hash value={row.coldkey} what="coldkey" href={links.account(row.coldkey)} full />
        </Fact>
        <Fact label="Registered">
          {row.registered_at === 0 ? (
            "At genesis"
          ) : (
            <>
              In <EpochLink epoch={row.registered_at} />
            </>
          )}
        </Fact>
        <Fact label="Immunity">
          {row.immune_until > epoch + 1 ? "Ends" : "Ended"} with epoch{" "}
          {Math.max(row.registered_at, row.immune_until - 1)}
        </Fact>
        {risk && (
          <Fact label="Risk of replacement" hint={risk.text}>
            <Badge tone={risk.urgent ? "bad" : "neutral"}>{risk.title}</Badge>
          </Fact>
        )}
        {seat && (
          <>
            <Fact label="Seat">
              <SeatState seat={seat} />
            </Fact>
            <Fact label="Last heartbeat">
              <Heartbeat seat={seat} />
            </Fact>
          </>
        )}
        {row.role === "validator" && (
          <>
            <Fact label="Permit">{row.permit ? "Yes: it may set weights" : "No"}</Fact>
            <Fact label="Last weights">
              {row.last_update > row.registered_at ? (
                <>
                  From <EpochLink epoch={row.last_update} />
                </>
              ) : (
                "None yet"
              )}
            </Fact>
            <Fact label="Take" hint="The owner’s share of what delegated stake earns.">
              <Percent value={row.take} />
            </Fact>
          </>
        )}
      </Facts>
    </Card>
  );
}
