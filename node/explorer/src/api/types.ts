// Types of the API's responses. `npm run schema` generates `schema.ts` from docs/openapi.json.
export type * from "./schema.ts";
export type { Amount as Rao, Board as AnchorStatus, SubnetInfo as Subnet } from "./schema.ts";
// The routes answer with these types plus the fields of `[payout]`.
export type {
  EpochListEntry as EpochSummary,
  EpochReport as EpochDetail,
  MetagraphReport as Metagraph,
  PayoutsReport as Payouts,
} from "./schema.ts";
