// Types of the API's responses. `npm run schema` generates `schema.ts` from docs/openapi.json.
import type { Leaderboard as AnyLeaderboard, PayoutOutcome, Ranking, TrackOutcome } from "./schema.ts";

export type * from "./schema.ts";
export type { Amount as Rao, Board as AnchorStatus } from "./schema.ts";
// Shorter names for the responses.
export type {
  EpochListEntry as EpochSummary,
  EpochReport as EpochDetail,
  MetagraphReport as Metagraph,
  ParametersReport as InForce,
  PayoutsReport as Payouts,
  RevisionsReport as Revisions,
  RoundWithScores as RoundReport,
  SeatRow as Seat,
  StatusReport as Status,
  SubnetReport as Subnet,
} from "./schema.ts";

/** What `[payout]` and tracks add to the header of a result. */
export type Outcome = PayoutOutcome & { tracks?: TrackOutcome[] };

/** Every node sends the ranking, although the schema leaves it optional. */
export type Leaderboard = AnyLeaderboard & { ranking: Ranking };
