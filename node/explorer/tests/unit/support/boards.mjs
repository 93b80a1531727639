// Answers of `GET /v1/competition`, for states that take a real subnet too long to reach.

export const COMMITMENT = "ab".repeat(32);

const entrant = (uid, fields) => ({
  uid,
  hotkey: `key ${uid}`,
  name: null,
  commitment: COMMITMENT,
  size: 4_096,
  ...fields,
});

export const lead = (uid, since, epochs, fields) =>
  entrant(uid, { since, epochs, until: since + epochs, lead_ppm: 0, share_ppm: 0, ...fields });

export const challenger = (uid, epochs, lead_ppm, fields) =>
  entrant(uid, { epochs, lead_ppm, hold: 4, starts: 18, validators: [], ...fields });

export const queued = (uid, place, fields) =>
  entrant(uid, { place, submitted_at: 19, starts: null, longest_wait: 16, ...fields });

export const verdict = (uid, status, lead_ppm, fields) =>
  entrant(uid, { status, lead_ppm, submitted_at: 2, decided_at: 9, epochs: 4, ...fields });

/** The part of the node's estimate that the page shows. */
export const estimate = (text, outlook = "ahead") => ({ estimate: { text, outlook } });

export const scores = (score_ppm, fields) => ({
  score_ppm,
  leader_score_ppm: null,
  lead_ppm: null,
  certified: true,
  metrics: [],
  ...fields,
});

export const miner = (uid, score_ppm, fields) => ({
  rank: null,
  uid,
  hotkey: `key ${uid}`,
  name: null,
  score_ppm,
  certified: false,
  rounds: 20,
  metrics: [],
  metrics_withheld: false,
  service_ppm: null,
  reporting_stake_ppm: 940_000,
  pay_rao: 1_000_000_000,
  pay_share_ppm: 1_000_000,
  ...fields,
});

export const ranking = (miners, fields) => ({
  has_scores: true,
  reporting_stake_ppm: 940_000,
  miners,
  score_to_beat_ppm: null,
  history: [],
  best: null,
  test_data: [],
  ...fields,
});

export const LIMITS = {
  trials: 3,
  max_bytes: 2 ** 20,
  time_limit_ms: 2_000,
  memory_bytes: 2 ** 29,
  scratch_bytes: 2 ** 28,
  processes: 64,
};

export const board = (mode, fields) => ({
  epoch: 20,
  mode,
  rule: ["The leader gets 100 % of the miners' pay."],
  payout: { burn_ppm: 0, leader: true, margin_ppm: 20_000, hold: 4, shares_ppm: [1_000_000] },
  competition: mode === "submissions" ? LIMITS : null,
  margin_ppm: fields?.leader ? 20_000 : 0,
  counted: true,
  burned_pay_rao: 0,
  leader: null,
  challengers: [],
  queue: [],
  decided: [],
  former_leaders: [],
  task: null,
  score_to_beat: null,
  best_scores: [],
  ranking: ranking([]),
  ...fields,
});

export const SUBNET_ID = "58b5b65f".padEnd(64, "0");
