// The subnet is halted first, so that the pages and the API are read at the same epoch.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { card, figure, go, notices, openPage, readTable, untilCondition } from "./support/pages.mjs";
import { startDigits } from "./support/subnets.mjs";

const decimalsOf = (text) => /\.(\d+)/.exec(text)?.[1].length ?? 0;

/** Amounts are rounded down to the decimals shown, of which there are at least two. */
function assertAmount(text, rao) {
  const shown = text.replace(/,| units$/g, "");
  const digits = String(rao).padStart(10, "0");
  const exact = `${digits.slice(0, -9)}.${digits.slice(-9, -9 + Math.max(2, decimalsOf(shown)))}`;
  assert.equal(shown, Number(rao) === 0 ? "0" : exact);
}

function assertShare(text, fraction) {
  const percent = ((fraction / 65535) * 100).toFixed(Math.max(1, decimalsOf(text)));
  assert.equal(text, fraction === 0 ? "0%" : `${percent}%`);
}

/** A validator's weight for a uid, as a fraction of 65535. */
function shareOf({ weights }, uid) {
  const sum = weights.reduce((total, [, weight]) => total + weight, 0);
  const [, weight] = weights.find(([target]) => target === uid);
  return Math.floor((Math.floor((weight * 2 ** 32) / sum) * 65535) / 2 ** 32);
}

const text = (scope, label) => figure(scope, label).textContent();
const uids = (rows) => rows.map(({ uid }) => Number(uid));
const byUid = (rows, uid) => rows.find((row) => Number(row.uid) === Number(uid));

describe("figures equal the API's", () => {
  let net, node, epoch, rows, detail, payouts;
  const withRole = (role) => rows.filter((row) => row.role === role);

  before(async () => {
    net = await startDigits();
    node = net.nodes.bootnode;
    const isValidating = (row) => row.role === "miner" || row.dividends > 0;
    await node.until("dividends", "v1/metagraph", (graph) => graph.rows.every(isValidating));
    await net.stopNode(net.nodes.validator);
    // A certificate that was under way arrives before the next epoch counts as missed.
    const { missed } = await node.get("v1/status");
    await node.until("a missed epoch", "v1/status", (status) => status.missed > missed);
    ({ epoch, rows } = await node.get("v1/metagraph"));
    detail = await node.get(`v1/epochs/${epoch}`);
    payouts = await node.get(`v1/epochs/${epoch}/payouts`);
  });
  after(() => net?.stop());

  test("overview, which says that there is no quorum", async (t) => {
    const page = await openPage(t, node, "/overview");
    const status = await node.get("v1/status");
    assertAmount(await text(page, "Emission"), payouts.emitted_rao);
    assertAmount(await text(page, "Miners"), payouts.miners_rao);
    assertAmount(await text(page, "Validators"), payouts.validators_rao);
    assertAmount(await text(page, "Quorum"), status.stake_to_certify_rao);
    assertAmount(await text(page, "Committee"), status.stake_total_rao);
    const expected = withRole("validator").sort((a, b) => b.dividends - a.dividends);
    const shown = await readTable(page, "Top validators");
    assert.deepEqual(uids(shown), uids(expected));
    shown.forEach((row, index) => assertShare(row.dividends, expected[index].dividends));
    await notices(page).getByText("The subnet has halted.").waitFor();
    const missing = page.getByRole("list", { name: "Missing validators" });
    assert.match(await missing.textContent(), /^Missing: uid \d+ \S+ with 1,234.50 units$/);
    assert.equal(await text(page, "Stake online"), "20.6%");
    await untilCondition(page, "Stalled");
    await audit(page);
  });

  test("metagraph", async (t) => {
    const page = await openPage(t, node, "/metagraph?sort=uid");
    const shown = await readTable(page, "Participants");
    assert.deepEqual(uids(shown), uids(rows));
    for (const row of rows) assertAmount(byUid(shown, row.uid).paid, row.paid_rao);
    for (const row of withRole("miner")) {
      const cells = byUid(shown, row.uid);
      assert.equal(cells.rank, String(row.rank));
      for (const key of ["incentive", "consensus"]) assertShare(cells[key], row[key]);
    }
    for (const row of withRole("validator")) {
      const cells = byUid(shown, row.uid);
      assertAmount(cells.stake, row.stake_rao);
      for (const key of ["dividends", "validator_trust"]) assertShare(cells[key], row[key]);
    }
  });

  test("participants", async (t) => {
    const [miner, validator] = [withRole("miner")[1], withRole("validator")[1]];
    const page = await openPage(t, node, `/uid/${miner.uid}`);
    assertAmount(await text(page, "Paid"), miner.paid_rao);
    assertShare(await text(page, "Incentive"), miner.incentive);
    assert.equal(await text(page, "Rank"), String(miner.rank));
    assert.equal(await figure(page, "Coldkey").getByRole("link").textContent(), miner.coldkey);
    const received = await readTable(page, "Weights received");
    assert.equal(received.length, 2);
    for (const from of detail.weights)
      assertShare(byUid(received, from.uid).weight, shareOf(from, miner.uid));

    await go(page, `/uid/${validator.hotkey}`);
    assertAmount(await text(page, "Stake"), validator.stake_rao);
    assertShare(await text(page, "Dividends"), validator.dividends);
    assertShare(await text(page, "Validator trust"), validator.validator_trust);
  });

  test("a participant's history", async (t) => {
    const [{ uid }] = withRole("miner");
    const { points } = await node.get(`v1/participants/${uid}/history`);
    const page = await openPage(t, node, `/uid/${uid}`);
    await card(page, "Over time").getByText("Show as a table").first().click();
    const shown = (await readTable(page, "Incentive")).reverse();
    assert.deepEqual(
      shown.map((row) => Number(row.epoch)),
      points.map((point) => point.epoch),
    );
    points.forEach((point, index) => assertShare(shown[index].Incentive, point.incentive));
  });

  test("epoch", async (t) => {
    const page = await openPage(t, node, "/epoch/latest");
    await page.getByRole("heading", { name: `Epoch ${epoch}`, exact: true }).waitFor();
    assertAmount(await text(page, "Paid out"), detail.emitted_rao);
    assertAmount(await text(page, "Miners"), payouts.miners_rao);
    assertAmount(await text(page, "Validators"), payouts.validators_rao);
    assert.equal(await text(page, "Signers"), `${detail.signers} of 2`);

    const paid = await readTable(page, "Payouts");
    for (const row of detail.rows) assertAmount(byUid(paid, row.uid).paid, row.paid_rao);
    const signers = await readTable(page, "Signers");
    const { members } = await node.get(`v1/epochs/${epoch}/signers`);
    for (const member of members) assertAmount(byUid(signers, member.uid).stake, member.stake_rao);

    await card(page, "Weights").getByText("Show as a table").click();
    const matrix = await readTable(page, "Weights");
    assert.equal(detail.weights.length, 2);
    for (const miner of withRole("miner")) {
      const cells = byUid(matrix, miner.uid);
      assertShare(cells.consensus, miner.consensus);
      for (const from of detail.weights) {
        const [share, mark] = cells[from.uid].split(" ");
        assertShare(share, shareOf(from, miner.uid));
        assert.equal(mark === "(clipped)", shareOf(from, miner.uid) > miner.consensus);
      }
    }
  });

  test("list of epochs", async (t) => {
    const page = await openPage(t, node, "/epochs");
    const shown = await readTable(page, "Epochs");
    const summaries = await node.get("v1/epochs?limit=3");
    summaries.forEach((summary, index) => {
      assert.equal(shown[index].epoch, String(summary.epoch));
      assertAmount(shown[index].emitted, BigInt(summary.emitted_rao) - BigInt(summary.burned_pay_rao ?? 0));
    });
  });

  test("account", async (t) => {
    const [{ coldkey, stake_rao }] = withRole("validator");
    const account = await node.get(`v1/accounts/${coldkey}`);
    const page = await openPage(t, node, `/account/${coldkey}`);
    assertAmount(await text(page, "Total"), account.total_rao);
    assertAmount(await text(page, "Balance"), account.balance_rao);
    assertAmount(await text(page, "Staked"), stake_rao);
  });

  test("network", async (t) => {
    const page = await openPage(t, node, "/network");
    const status = await node.get("v1/status");
    assert.equal(await text(page, "Hotkey"), status.hotkey);
    assert.equal(await text(page, "Peer id"), status.peer_id);
    const registered = (peers) => peers.map(({ uid }) => String(uid)).filter((uid) => /^\d+$/.test(uid));
    const expected = registered(await node.get("v1/peers")).sort();
    assert.ok(expected.length >= 3);
    assert.deepEqual(registered(await readTable(page, "Peers")), expected);
  });

  test("without cross-marking, no view mentions it", async (t) => {
    const page = await openPage(t, node, "/");
    for (const route of [
      "/",
      "/overview",
      "/metagraph",
      `/uid/${withRole("validator")[0].uid}`,
      `/epoch/${epoch}`,
    ]) {
      await go(page, route);
      assert.doesNotMatch(await page.getByRole("main").innerText(), /factor|marking/i);
    }
  });

  test("parameters", async (t) => {
    const page = await openPage(t, node, "/parameters");
    const { parameters, descriptions } = await node.get("v1/parameters");
    const shown = await page.getByRole("main").getByRole("row").allInnerTexts();
    assert.ok(parameters.length > 30);
    assert.ok(!shown.some((words) => words.startsWith("payout.")));
    assert.match(
      shown.find((words) => words.startsWith("unbonding_epochs")),
      /epochs = \d/,
    );
    for (const { number, name, text } of parameters) {
      const { in_use, meaning } = descriptions.find((one) => one.number === number);
      const row = shown.find((words) => words.split(/\s+/)[0] === name);
      assert.equal(row?.includes(meaning), in_use || undefined, name);
      if (!in_use) continue;
      assert.ok(row?.replaceAll(",", "").includes(text), `${name} is ${text}, but its row is ${row}`);
    }
  });
});
