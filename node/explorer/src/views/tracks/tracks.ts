// Figures and terms of tracks (docs/spec/tracks.md).
import type { Leaderboard, Metagraph, Outcome, Standings, TrackRule } from "../../api/types.ts";
import { clean } from "../../ui/format.ts";
import { shellWord } from "../join/text.ts";
import { formatPpm, INCENTIVE_IS_NOT_PAY } from "../leaderboard/contest.ts";

export const boardPath = (track: string): string => `v1/competition?track=${encodeURIComponent(track)}`;

/** Each miner's track. Empty in a subnet without tracks. */
export const tracksByUid = ({ miner_tracks }: Metagraph): ReadonlyMap<number, string> =>
  new Map(miner_tracks?.map(({ uid, track }) => [uid, track]));

/** The standings of each track, or the only ones. */
export const allStandings = (outcome: Outcome): Standings[] =>
  (outcome.tracks ?? [outcome]).flatMap(({ standings }) => standings ?? []);

/** Why an epoch's pay does not follow the incentives, if it does not. */
export function incentiveNote(outcome: Outcome | null | undefined): string | undefined {
  if (outcome?.standings) return INCENTIVE_IS_NOT_PAY;
  return outcome?.tracks && "Incentive is Yuma’s value; each track divides its own share of the pay.";
}

export function trackTerms({ name, share_ppm, least_score_ppm }: TrackRule): string {
  const least = least_score_ppm > 0 ? ` A score below ${least_score_ppm / 1e6} earns nothing.` : "";
  return `Track ${clean(name)} has ${formatPpm(share_ppm)} of the miners’ pay.${least}`;
}

/** The flag that names the board's track, after a space. The `=` allows a name that starts with a dash. */
export const trackFlag = ({ track }: Leaderboard): string =>
  track ? ` --track=${shellWord(track.name)}` : "";
