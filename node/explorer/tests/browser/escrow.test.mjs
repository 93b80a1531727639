// A real escrow, from the chain to the page. This needs anvil on PATH, and a binary with the feature `evm`.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";

import { inspect } from "./support/audit.mjs";
import { card, figure, go, openPage } from "./support/pages.mjs";
import { freePort } from "./support/servers.mjs";
import { startEscrow } from "./support/subnets.mjs";
import { waitFor } from "./support/wait.mjs";

const BALANCE_OF = "0x70a08231";
const TOKEN_UNIT = 1e6;

const tokensIn = (text) => parseFloat(text.replaceAll(",", ""));

describe("a prize in an escrow", () => {
  let port, net, referee, prize;

  before(async () => {
    port = await freePort();
    net = await startEscrow(port);
    referee = net.nodes.validator;
    const hasHeadline = ({ prizes }) => prizes[0]?.headline;
    [prize] = (await referee.until("a committed prize", "v1/prizes", hasHeadline)).prizes;
  });
  after(() => net?.stop());

  /** Asks the chain itself. */
  async function tokensOf(account) {
    const call = { to: prize.token, data: BALANCE_OF + account.slice(2).padStart(64, "0") };
    const response = await fetch(`http://127.0.0.1:${port}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "eth_call", params: [call, "latest"] }),
    });
    return Number((await response.json()).result) / TOKEN_UNIT;
  }

  test("the referee's front page has checked the prize, and another node's only reports it", async (t) => {
    assert.ok((await tokensOf(prize.address)) > 0);
    for (const [node, check] of [
      [referee, "Checked on the chain"],
      [net.nodes.miner, "Reported, not checked"],
    ]) {
      // The only miner has nobody to ask for the sample's answer.
      const page = await openPage(t, node, "/", { expected: /v1\/tasks$/ });
      const headline = page.locator(".prize-headline");
      for (const text of ["of 3,600 tokens", check, "Unverified token"])
        await headline.getByText(text).waitFor();
      await card(page, "Sponsored prize").getByText(prize.address).waitFor();
      await inspect(page, `escrow-${node.name}`);
    }
  });

  test("a miner's page and its account show what the chain has paid it", async (t) => {
    const { uid, coldkey } = await net.nodes.miner.row();
    const isPaid = ({ prizes }) => Number(prizes[0]?.paid) > 0;
    const [{ account }] = (await referee.until("a payment", `v1/prizes/pay?uid=${uid}`, isPaid)).prizes;
    const page = await openPage(t, referee, "/network");

    for (const route of [`/uid/${uid}`, `/account/${coldkey}`]) {
      await go(page, route);
      // The page rounds, and follows each payment only once that is final.
      await waitFor("the page to agree with the chain", async () => {
        const shown = tokensIn(await figure(card(page, "Prize money"), "paid").textContent());
        return shown > 0 && Math.abs(shown - (await tokensOf(account))) < 0.01;
      });
    }
    await inspect(page, "escrow-account");
  });
});
