// A miner's pay in a subnet with tracks (docs/spec/tracks.md).
import type { TrackRule } from "../../api/types.ts";
import { nodeCommand, type OfSubnet } from "../join/text.ts";
import { trackTerms } from "../tracks/tracks.ts";
import { units, type Assessment, type Finding } from "./finding.ts";
import type { Standing } from "./load.ts";
import { paidByLeaderRule } from "./payout-rules.ts";

export const retired = (subnet: OfSubnet): Assessment => ({
  reasons: [{ title: "Its track is retired", text: "Validators no longer score it." }],
  advice: [
    {
      title: "Switch to another track",
      text: `Run “${nodeCommand(subnet, "set-track NAME")}”.`,
      urgent: true,
    },
  ],
});

export function paidOnTrack(standing: Standing, track: TrackRule): Finding {
  const { result, detail } = standing;
  const outcome = detail.tracks?.find(({ name }) => name === track.name);
  if (outcome?.standings) {
    const finding = paidByLeaderRule(standing, outcome.standings);
    return { ...finding, text: `${trackTerms(track)} ${finding.text}` };
  }
  const pool = BigInt(outcome?.paid_rao ?? 0);
  const division =
    pool > 0n
      ? `The track’s miners shared ${units(pool)}, by their weights within the track.`
      : "The track paid nothing: a miner needs weight from over half of the stake.";
  return {
    title: `It earned ${BigInt(result.paid_rao) > 0n ? units(result.paid_rao) : "nothing"}`,
    text: `${trackTerms(track)} ${division}`,
  };
}
