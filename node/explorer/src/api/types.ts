// Types of the API's responses. `npm run schema` generates `schema.ts` from docs/openapi.json.
export type * from "./schema.ts";
export type { Amount as Rao, Board as AnchorStatus, SubnetInfo as Subnet } from "./schema.ts";
