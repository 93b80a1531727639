// Types of the API's responses. `npm run schema` generates `schema.ts` from docs/openapi.json.
import type { Amount } from "./schema.ts";

export type * from "./schema.ts";
export type { Amount as Rao, Board as AnchorStatus } from "./schema.ts";

export interface Subnet {
  subnet: string;
  name: string;
  owner: string | null;
  genesis_time: number;
  genesis_cut: string;
  task: string;
  scorer: string;
  batch_size: number;
  score_power: number;
  alpha: number;
  max_input_bytes: number;
  task_params: unknown;
  epoch_ms: number;
  commit_deadline_ms: number;
  reveal_ms: number;
  weights_ms: number;
  commit_reveal: boolean;
  kappa: number;
  unbonding_epochs: number;
  uids: number;
  max_uids: number;
}

export interface NodeInfo {
  access: string;
  playground: boolean;
  anchors: boolean;
  registry: boolean;
  worker_name: string | null;
  worker_version: string | null;
  first_epoch: number;
  items_from: number;
  ready: boolean;
  reasons: string[];
  warnings: string[];
}

export interface HistoryPoint {
  epoch: number;
  time: number;
  incentive: number;
  dividends: number;
  consensus: number;
  validator_trust: number;
  stake_weight: number;
  paid_rao: Amount;
  rank: number | null;
  stake_rao: Amount | null;
}

export interface ParticipantHistory {
  uid: number;
  hotkey: string;
  from: number;
  to: number;
  step: number;
  points: HistoryPoint[];
}

export interface RecentHistory {
  epochs: number[];
  rows: { uid: number; incentive: (number | null)[]; dividends: (number | null)[] }[];
}

export interface Payouts {
  epoch: number;
  budget_rao: Amount;
  emitted_rao: Amount;
  owner_rao: Amount;
  miners_rao: Amount;
  validators_rao: Amount;
  delegators_rao: Amount;
  burned_rao: Amount;
  slashed_rao: Amount;
}

export interface Signers {
  epoch: number;
  total_rao: Amount;
  quorum_rao: Amount;
  signed_rao: Amount;
  members: { hotkey: string; uid: number | null; stake_rao: Amount; signed: boolean }[];
}
