// Notices, halts, packages, names, scores and seats, added to a real node's answers; and an account's history.

import assert from "node:assert/strict";
import { describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { echo } from "./support/fixtures.mjs";
import { assertInert, MARKUP } from "./support/markup.mjs";
import { card, figure, go, notices, openPage, readTable, untilCondition, visit } from "./support/pages.mjs";
import { waitFor } from "./support/wait.mjs";

const UNIT = 1e9;
const STRANGER = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
const HOSTILE = `${MARKUP.name}\u202e\u001b[2J`;
const SHOWN = `${MARKUP.name}\ufffd\ufffd[2J`;

/** Opens the miner's own explorer at phone width. Each function of `changes` rewrites the answers of a route. */
async function openWith(t, changes, route) {
  const { miner } = (await echo()).nodes;
  const { context, open } = await visit(t, miner, { width: 390, expected: /404.*v1\/accounts\// });
  // Without the worker, the page itself polls the status.
  await context.addInitScript(() => delete window.SharedWorker);
  for (const [path, change] of Object.entries(changes)) {
    await context.route(
      (url) => url.pathname === `/${path}`,
      async (request) => {
        const real = await miner.get(path).catch(() => ({}));
        await request.fulfill({ json: { ...real, ...change(real) } });
      },
    );
  }
  return open(route);
}

async function rows() {
  const { miner, validator } = (await echo()).nodes;
  return { miner: await miner.row(), validator: await validator.row() };
}

const named = (uid) => ({ "v1/metagraph": () => ({ names: [{ uid, name: HOSTILE }] }) });

describe("the life of a subnet", () => {
  test("a late first epoch is not called a halt", async (t) => {
    const late = { code: "halted", level: "warning", text: "The subnet is waiting for its first epoch." };
    const status = () => ({ current: true, epoch: 0, notices: [late] });
    const page = await openWith(t, { "v1/status": status }, "/overview");
    await notices(page).getByText("Waiting for a quorum.").waitFor();
    assert.equal(await page.getByText("The subnet has halted.").count(), 0);
  });

  test("a halt names the missing validators and the stake that is online", async (t) => {
    const { uid, hotkey } = (await rows()).validator;
    const missing = [{ uid, hotkey, stake_rao: 40 * UNIT }];
    const status = () => ({
      current: true,
      presence: { online_rao: 60 * UNIT, total_rao: 100 * UNIT, missing },
      notices: [
        { code: "halted", level: "problem", text: "Halted." },
        { code: "revision_pending", level: "warning", text: HOSTILE },
        { code: "scored_zero", level: "info", text: `Run \`x ${MARKUP.version}\` now.` },
      ],
    });
    const page = await openWith(t, { "v1/status": status, ...named(uid) }, "/overview");
    await notices(page).getByText("The subnet has halted.").waitFor();
    assert.equal(await figure(page, "Stake online").textContent(), "60.0%");
    const conditions = page.getByRole("complementary", { name: "Current conditions" });
    assert.equal(await conditions.locator("bdi code").textContent(), `x ${MARKUP.version}`);
    const listed = conditions.getByRole("listitem").filter({ hasText: SHOWN });
    assert.match(await listed.textContent(), new RegExp(`uid ${uid} ${hotkey.slice(0, 6)}.*40.00 units`));
    await conditions.getByText(`${SHOWN}.`, { exact: true }).waitFor();
    await assertInert(page);
    await audit(page);
  });

  test("a node that is cut off marks its views, and claims no stake online", async (t) => {
    const status = () => ({ current: false, presence: null, behind: null, phase: "window" });
    const page = await openWith(t, { "v1/status": status }, "/overview");
    await untilCondition(page, "Not current");
    await card(page, "Stake online").getByText("Not known now").waitFor();
    for (const route of ["/uid/4000", `/account/${STRANGER}`]) {
      await go(page, route);
      await notices(page).getByText("These figures are not current.").waitFor();
      await page.getByText(/As of epoch \d+. This node is not current/).waitFor();
    }
  });

  test("the invitation, the price and the package are shown, and links are https text", async (t) => {
    const links = [
      { name: "docs", url: "https://example.org/docs" },
      { name: "plain", url: "http://example.org/" },
      { name: "script", url: "javascript:1" },
    ];
    const programs = { miner: "python3 miner.py", validator: "python3 validator.py" };
    const current = {
      digest: "ab".repeat(32),
      size: 4_096,
      state: "ready",
      description: HOSTILE,
      links,
      ...programs,
    };
    const upcoming = { ...current, description: null, from_epoch: 9_000, revision: 2 };
    const { miner } = (await echo()).nodes;
    // The price and the invitation's checkpoint change between epochs, so the page gets these answers.
    const [invitation, terms] = await Promise.all([miner.get("v1/invitation"), miner.get("v1/registration")]);
    const changes = {
      "v1/package": () => ({ current, upcoming }),
      "v1/invitation": () => invitation,
      "v1/registration": () => terms,
    };
    const page = await openWith(t, changes, "/join");
    await page.evaluate(() => (navigator.clipboard.writeText = async (text) => void (window.copied = text)));
    const commands = { mine: " --mine", validate: " --validate --stake UNITS", observe: "" };
    for (const [role, flags] of Object.entries(commands)) {
      await page.getByRole("button", { name: `Copy command to ${role}` }).click();
      assert.equal(await page.evaluate(() => window.copied), `ganglion join ${invitation.line}${flags}`);
    }
    const price = await figure(page, "Price").locator("data").getAttribute("value");
    assert.equal(price, String(terms.burn_price_rao));

    const about = card(page, "About this subnet");
    await about.getByText("An upgrade takes effect in epoch 9000").waitFor();
    const text = await about.textContent();
    assert.ok(text.includes(SHOWN) && text.includes("https://example.org/docs"), text);
    assert.doesNotMatch(text, /http:|javascript:/);
    assert.equal(await about.locator('a:not([href^="#"])').count(), 0);
    await assertInert(page);
    await audit(page);
  });

  test("a miner's page has its name beside its hotkey, and each validator's score and reasons", async (t) => {
    const { miner, validator } = await rows();
    const reasons = [{ text: HOSTILE, count: 2 }];
    const scores = [{ validator: validator.hotkey, uid: validator.uid, mean: 0, tasks: 2, reasons }];
    const rounds = (real) => ({ rounds: [{ ...real.rounds[0], scores }], latest_scores: undefined });
    const page = await openWith(t, { "v1/rounds": rounds, ...named(miner.uid) }, `/uid/${miner.uid}`);
    const [score, ...others] = await readTable(page, "Scores");
    assert.deepEqual(
      [score.validator, score.mean, score.reasons, others],
      [`uid ${validator.uid}`, "0", `${SHOWN} (2 tasks)`, []],
    );
    const header = await page.locator(".lede").textContent();
    assert.ok(header.startsWith(miner.hotkey.slice(0, 6)), header);
    assert.ok(header.includes(`“${SHOWN}” (self-declared name)`), header);
    await assertInert(page);
    await audit(page);
  });

  test("without a package, the commands to join ask for a program, and admission is named", async (t) => {
    const page = await openWith(t, { "v1/seats": () => ({ approval: true }) }, "/join");
    await page.getByText(/^ganglion join \S+ --mine --worker-command COMMAND$/).waitFor();
    await page.getByText(/^ganglion join \S+ --validate --stake UNITS --worker-command COMMAND$/).waitFor();
    await page.getByText("The committee must admit you").waitFor();
    await audit(page);
  });

  test("a miner's curve has the scores from before its restart", async (t) => {
    const { miner } = (await echo()).nodes;
    const { score_history } = await miner.until("a stored score", "v1/rounds", (one) => one.score_history);
    const restarted = () => ({ rounds: [], latest_scores: undefined, score_history });
    const page = await openWith(t, { "v1/rounds": restarted }, `/uid/${miner.hotkey}`);
    await card(page, "Scores").getByText("Show as a table").click();
    assert.deepEqual(
      (await readTable(page, "Scores by epoch")).map(({ epoch, Score }) => [Number(epoch), Number(Score)]),
      score_history.map(({ epoch, score }) => [epoch, Number(score.toPrecision(4))]).reverse(),
    );
    await audit(page);
  });

  test("a validator's node charts the scores that it gave a miner, and an observer's has none", async (t) => {
    const { validator, bootnode } = (await echo()).nodes;
    const route = `/uid/${(await rows()).miner.uid}`;
    const page = await openPage(t, validator, route);
    await card(page, "Scores").getByText("Show as a table").click();
    // A round that a slow validator could not score is a gap.
    const { epoch, Score } = await waitFor("a scored round", async () =>
      (await readTable(page, "Scores by epoch")).find((row) => /\d/.test(row.Score)),
    );
    const { rounds } = await validator.get("v1/rounds?limit=32");
    const [given] = rounds.find((round) => round.epoch === Number(epoch)).validator.miners;
    assert.equal(Number(Score), given.score);
    await audit(page);

    const observed = await openPage(t, bootnode, route);
    await card(observed, "Over time").waitFor();
    assert.equal(await card(observed, "Scores").count(), 0);
  });

  test("a validator's chart ends at its last revealed round, and needs one", async (t) => {
    const { validator } = (await echo()).nodes;
    const { uid, hotkey } = (await rows()).miner;
    const { context, open } = await visit(t, validator);
    const openWithScores = async (...scores) => {
      const rounds = scores.map((score, age) => ({
        epoch: 9 - age,
        validator: { miners: [{ uid, hotkey, score }] },
      }));
      await context.route("**/v1/rounds?*", (request) => request.fulfill({ json: { rounds } }));
      const [page] = await Promise.all([
        open(`/uid/${uid}`),
        context.waitForEvent("requestfinished", (one) => one.url().includes("v1/rounds")),
      ]);
      return page;
    };

    const page = await openWithScores(null, null, 0.75, 0.5);
    await card(page, "Scores").getByText("A round appears once its weights are revealed").waitFor();
    await card(page, "Scores").getByText("Show as a table").click();
    assert.deepEqual(
      (await readTable(page, "Scores by epoch")).map(({ epoch, Score }) => [Number(epoch), Number(Score)]),
      [
        [7, 0.75],
        [6, 0.5],
      ],
    );
    await page.close();

    const unrevealed = await openWithScores(null, null);
    await card(unrevealed, "Over time").waitFor();
    assert.equal(await card(unrevealed, "Scores").count(), 0);
  });

  test("validators without a seat come first, with their last heartbeat", async (t) => {
    const { uid, hotkey } = (await rows()).validator;
    const seat = {
      stake_rao: UNIT,
      seated: true,
      admitted: true,
      approvals_rao: 0,
      loses_seat_in_epoch: null,
    };
    const seats = [
      { ...seat, uid: 7, hotkey: "seven", last_heard: 2, loses_seat_in_epoch: 302 },
      { ...seat, uid, hotkey, seated: false, absent: true, last_heard: 1 },
      { ...seat, uid: 8, hotkey: "eight", seated: false, admitted: false, last_heard: null },
    ];
    const all = () => ({ epoch: 3, absence_epochs: 300, approval: true, seats });
    const page = await openWith(t, { "v1/seats": all }, "/network");
    assert.deepEqual(
      (await readTable(page, "Seats")).map((row) => [row.seat, row.heard]),
      [
        ["unseated", "epoch 1"],
        ["awaiting admission0 units approve", "None yet"],
        ["seated", "epoch 2"],
      ],
    );
    await audit(page);
    await go(page, `/uid/${uid}`);
    assert.equal(await figure(page, "Seat").textContent(), "unseated");
  });

  test("an account has its earnings and history, and says what the node has pruned", async (t) => {
    const { miner: row, validator } = await rows();
    const { coldkey } = row;
    const transfer = {
      epoch: 3,
      time: Date.now(),
      id: "ab".repeat(32),
      operation: "transfer",
      outcome: "done",
    };
    const operations = [{ ...transfer, signer: validator.coldkey, target: coldkey, amount_rao: 5 * UNIT }];
    const path = `v1/accounts/${coldkey}`;
    const { miner } = (await echo()).nodes;
    const [earnings, history] = await Promise.all([
      miner.get(`${path}/earnings`),
      miner.get(`${path}/history`),
    ]);
    const changes = {
      [`${path}/earnings`]: () => earnings,
      [`${path}/history`]: () => ({
        ...history,
        from: 2,
        next: null,
        results_from: 2,
        operations_from: 3,
        operations,
      }),
    };
    const page = await openWith(t, changes, `/account/${coldkey}`);
    const [{ span }] = await readTable(page, "Earnings");
    assert.match(span, new RegExp(`^Epochs ${earnings.sources[0].from} to ${earnings.epoch} `));
    const perDay = await card(page, "Earnings").locator('[data-column="day"] data').getAttribute("value");
    assert.equal(perDay, String(earnings.sources[0].per_day_rao));
    assert.equal((await readTable(page, "Payments"))[0].epoch, String(history.payments[0].epoch));
    const [received] = await readTable(page, "Operations");
    assert.match(received.operation, new RegExp(`^Transfer from ${validator.coldkey.slice(0, 6)}`));
    await page.getByText("Operations before epoch 3 are unknown").waitFor();
    await page.getByText("This node keeps nothing before epoch 2").waitFor();
    await audit(page);
  });
});
