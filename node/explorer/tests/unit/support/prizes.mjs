// Rows of `GET /v1/prizes` and `GET /v1/prizes/pay`, as a node sends them.

export const TOKEN = `0x${"83a9".repeat(10)}`;

/** A committed prize in a verified stablecoin, which this node has checked. */
export const HEADLINE = {
  address: `0x${"5c1d".repeat(10)}`,
  chain_id: 8453,
  start: 1_600_000_000,
  ends_at: 1_902_592_000,
  checked: true,
  source: "this node checked it on the chain",
  headline: true,
  confirmed: true,
  state: "committed",
  state_text: "committed for 2d",
  remaining_text: "5,520 USDC",
  amount_text: "7,200 USDC",
  stopped: false,
  chain_text: "Base (chain 8453)",
  token_name: "USDC",
  token_text: `USDC (token ${TOKEN})`,
  summary: "5,520 of 7,200 USDC still to be won; committed for 2d",
};

export const REPORTED = {
  checked: false,
  source: "reported by 1 of 2 validators, with 44 % of the stake; not checked on the chain",
};

/** A prize of a million that is not the headline. `number` tells it from others. */
export const lesser = (state, number = 1) => ({
  ...HEADLINE,
  ...REPORTED,
  address: `0x${String(number).repeat(40)}`,
  headline: false,
  confirmed: false,
  state,
  state_text: state,
  remaining_text: null,
  amount_text: "1,000,000 USDC",
  summary: `1,000,000 USDC; ${state}`,
});

/** A miner's money of the headline prize. `lines` maps labels to texts. */
export const pay = (lines, fields) => ({
  address: HEADLINE.address,
  chain_id: HEADLINE.chain_id,
  title: "7,200 USDC on Base (chain 8453)",
  token_text: HEADLINE.token_text,
  state: "committed",
  checked: true,
  lines: Object.entries(lines).map(([label, text]) => ({ label, text })),
  ...fields,
});
