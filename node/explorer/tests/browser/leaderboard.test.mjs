// One small subnet of live miners. The states of a competition replace its answer of `/v1/competition`.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";

import {
  board,
  challenger,
  lead,
  LIMITS,
  miner,
  queued,
  ranking,
  scores,
  verdict,
} from "../unit/support/boards.mjs";
import { audit } from "./support/audit.mjs";
import { assertInert, MARKUP } from "./support/markup.mjs";
import { bottomOf, card, figure, go, openPage, readTable, readVerdict, visit } from "./support/pages.mjs";
import { startLeaderRule } from "./support/subnets.mjs";

const text = (scope, label) => figure(scope, label).textContent();
const rao = async (scope, label) => BigInt(await figure(scope, label).locator("data").getAttribute("value"));

describe("the leader rule", () => {
  let net, node, answers, epoch, leader, rival;

  before(async () => {
    net = await startLeaderRule();
    node = net.nodes.bootnode;
    const isChallenged = (one) => one.leader && one.challengers.length > 0;
    answers = await net.waitFor("a challenged leader", async () => {
      const competition = await node.until("a leader", "v1/competition", isChallenged);
      const metagraph = await node.get("v1/metagraph");
      const hasIncentive = ({ uid, incentive }) => uid === competition.challengers[0].uid && incentive > 0;
      return (
        metagraph.epoch === competition.epoch &&
        metagraph.rows.some(hasIncentive) && { competition, metagraph }
      );
    });
    ({
      epoch,
      leader,
      challengers: [rival],
    } = answers.competition);
  });
  after(() => net?.stop());

  test("the leaderboard, the metagraph and a miner's page name the leader", async (t) => {
    const { context, open } = await visit(t, node);
    // The subnet goes on, so the pages get the answers of one epoch.
    for (const [route, json] of Object.entries(answers))
      await context.route(`**/v1/${route}`, (request) => request.fulfill({ json }));
    const page = await open("/");
    await page.getByRole("navigation").getByRole("link", { name: "Leaderboard" }).click();
    await page.getByRole("heading", { name: `Uid ${leader.uid}` }).waitFor();
    await page.locator('[data-stat="Has led for"]').getByText(`since epoch ${leader.since}`).waitFor();
    await page
      .locator(`.challenger[data-uid="${rival.uid}"]`)
      .getByText(`${rival.epochs} of 2 epochs`)
      .waitFor();

    await go(page, "/metagraph");
    const rows = await readTable(page, "Participants");
    assert.match(rows.find(({ uid }) => Number(uid) === leader.uid).role, /leader/);
    assert.equal(rows.find(({ uid }) => Number(uid) === leader.uid).rank, "1");
    await go(page, `/uid/${rival.uid}`);
    await page.getByText(`goes to the leader, uid ${leader.uid}, so its incentive`).waitFor();
  });

  test("an epoch's payments and burned pay add up to its emission, and its proof has the standings", async (t) => {
    const { emitted_rao, burned_pay_rao } = await node.get(`v1/epochs/${epoch}`);
    const page = await openPage(t, node, `/epoch/${epoch}`);
    let sum = 0n;
    for (const label of ["Miners", "Validators", "Delegators", "Subnet owner", "Burned pay"])
      sum += await rao(card(page, "From emission to payouts"), label);
    assert.equal(sum, BigInt(emitted_rao));
    const standings = await card(page, "Standings").locator("dl").textContent();

    await go(page, `/verify?epoch=${epoch}&hotkey=${rival.hotkey}`);
    assert.deepEqual(await readVerdict(page), { verdict: "consistent", code: null });
    assert.equal(await card(page, "Standings").locator("dl").textContent(), standings);
    assert.equal(await rao(page, "Burned pay"), BigInt(burned_pay_rao));
  });

  /** Opens the front page of a competition. */
  async function openFront(t, width, fields) {
    const replies = {
      competition: board("submissions", {
        rules: 3,
        competition: { ...LIMITS, private_epochs: 24 },
        leader: lead(7, 11, 10, { until: null, share_ppm: 1_000_000, scores: scores(750_000) }),
        former_leaders: [lead(7, 4, 7, { scores: scores(500_000, { metrics_withheld: true }) })],
        challengers: [challenger(2, 1, 100_000, { second_trial: true, scores: scores(900_000) })],
        decided: [verdict(4, "lost", -250_000)],
        ranking: ranking([
          miner(7, 750_000, { rank: 1, certified: true }),
          miner(4, 500_000, { rank: 2, certified: true, metrics_withheld: true }),
          miner(2, 900_000, { certified: true }),
        ]),
        ...fields,
      }),
      package: {
        current: { digest: "ab", size: 1, state: "ready", links: [], runner: MARKUP.name, python: "3.12" },
      },
      tracks: { tracks: [] },
      "package/ab/readme": { document: [{ tag: "text", text: "Forecast." }], truncated: true },
      "package/ab/sample*": { input: [1, 2] },
    };
    const { context, open } = await visit(t, node, { width });
    for (const [route, json] of Object.entries(replies))
      await context.route(`**/v1/${route}`, (request) => request.fulfill({ json }));
    return open("/");
  }

  for (const width of [1360, 390]) {
    test(`a competition opens with its ranks, its README, and how to enter, at ${width} px`, async (t) => {
      const page = await openFront(t, width);
      assert.deepEqual(
        (await readTable(page, "Leaderboard")).map((row) => `${row.rank} ${row.miner.split("key")[0]}`),
        ["1 Uid 7 leading", "2 Uid 4 lost", "– Uid 2 second trial"],
      );
      await page.getByText("Scores and pay are certified.").waitFor();
      await page.getByText("Metrics are withheld").waitFor();
      await go(page, "/leaderboard");
      const bottom = await bottomOf(page.getByRole("table", { name: "Leaderboard" }));
      assert.ok(bottom < 700, `the scores end at ${bottom} px`);
      await go(page, "/");

      const readme = page.getByRole("group", { name: "README" });
      assert.match(await readme.textContent(), /^Forecast.The rest of this README/);
      assert.equal(await text(page, "Runner"), MARKUP.name);
      assert.match(await text(page, "Access"), /^Private.* \(24 epochs\)/);
      for (const route of ["/", "/join"]) {
        await go(page, route);
        await page
          .getByText(/^ganglion join \S{32,}$/)
          .first()
          .waitFor();
        await assertInert(page);
        await audit(page);
      }
      const others = await card(page, "Join without an entry").locator(".join-command").allTextContents();
      assert.deepEqual(
        others.map((command) => /--(mine|validate)/.exec(command)?.[1]),
        ["validate", undefined],
      );
    });
  }

  test("a track's commands name it, and a trial of rules 4 does not count up to its limit", async (t) => {
    const page = await openFront(t, 1360, {
      rules: 4,
      challengers: [challenger(2, 30, 100_000, { hold: 768, scores: scores(900_000) })],
      track: { name: "small", share_ppm: 1_000_000, least_score_ppm: 0 },
      tracks: ["small"],
    });
    await page.getByText("ganglion submit --track=small mine").waitFor();
    await go(page, "/leaderboard");
    await page.getByText("How to run it safely").click();
    await page.getByText("download leader:small").waitFor();
    const shown = await page.getByRole("main").innerText();
    assert.match(shown, /Counted\s+30 epochs/);
    assert.doesNotMatch(shown, /second trial|768 epochs/);
  });

  test("only a node that hosts the leader offers to try it", async (t) => {
    for (const hosts_leader of [undefined, true]) {
      const page = await openFront(t, 1360, { hosts_leader });
      // The navigation, the banner or the leader's card, and the front page's sample.
      for (const [route, links] of Object.entries({ "/": 3, "/leaderboard": 2 })) {
        await go(page, route);
        if (route === "/") await card(page, "Sample").waitFor();
        assert.equal(await page.locator('a[href="#/playground"]').count(), hosts_leader ? links : 0, route);
      }
      await go(page, "/playground");
      assert.equal(await page.getByText("does not run the leader").count(), hosts_leader ? 0 : 1);
    }
  });

  async function openBoard(t, route, fields) {
    const { context, open } = await visit(t, net.nodes.rival);
    const json = board("submissions", { rules: 5, ...fields });
    await context.route(/\/v1\/competition$/, (request) => request.fulfill({ json }));
    return open(route);
  }

  test("a crowded heat has no queue and no warning, and a cut entry is told why", async (t) => {
    const cut = { reason: "cut", text: "It was cut in epoch 9.", next: "Its miner may submit again now." };
    const page = await openBoard(t, "/leaderboard", {
      rules: 6,
      counted: false,
      heat: { entries: 12, rounds: 64, starts: 3, awaits_round: true },
      challengers: [challenger(2, 64, 30_000)],
      queue: [queued(3, 13)],
      decided: [verdict(4, "lost", 10_000, { verdict: cut })],
      former_leaders: [lead(null, 1, 2, { current_uid: 3 })],
    });
    await card(page, "Verdicts").getByText(`${cut.text} ${cut.next}`).waitFor();
    await page.locator(".challenger").getByText("64 rounds").waitFor();
    await card(page, "Next heat").getByRole("link", { name: "uid 3" }).waitFor();
    assert.doesNotMatch(await page.getByRole("main").innerText(), /queue|did not count|\bleft\b/i);
    await audit(page);
  });

  test("an empty leaderboard does not say that its epoch did not count", async (t) => {
    const page = await openBoard(t, "/leaderboard", { counted: false, queue: [queued(3, 1)] });
    await page.getByText("No leader yet").waitFor();
    assert.equal(await page.getByText("did not count").count(), 0);
  });

  test("a competition names the rounds of its figures, this node's row and a lead's end", async (t) => {
    const { uid } = await net.nodes.rival.get("v1/status");
    const metrics = [{ name: "recall", unit: "", better: "higher", value: 0.7 }];
    const page = await openBoard(t, "/", {
      leader: lead(7, 11, 10, { until: null }),
      former_leaders: [lead(uid, 9, 2)],
      decided: [verdict(uid, "replaced", 250_000)],
      ranking: ranking([miner(7, 750_000, { rank: 1, metrics }), miner(uid, 500_000, { rank: 2 })], {
        score_to_beat_ppm: 765_000,
      }),
    });
    await page.locator('[data-stat="recall"]').getByText("mean of about 16 rounds").waitFor();
    await page.locator('[data-stat="Score to beat"]').getByText("latest rounds").first().waitFor();

    await go(page, "/leaderboard");
    await card(page, "Miners").getByText("a separate average of about 16 rounds").waitFor();
    const rows = await readTable(page, "Leaderboard");
    assert.deepEqual(
      rows.map((row) => row.miner.includes("this node")),
      [false, true],
    );
    const [{ status, decided }] = await readTable(page, "Verdicts");
    assert.match(status, /^won\s*led until epoch 11$/);
    assert.match(decided, /\b9$/);
  });

  test("a competition is accessible in both themes and widths, and names are text", async (t) => {
    const named = { name: MARKUP.name };
    const validators = [{ uid: 0, epochs: 3, lead_ppm: -12_500 }];
    const metrics = [{ name: MARKUP.name, unit: MARKUP.name, better: "lower", value: 2.5 }];
    const won = scores(750_000, { leader_score_ppm: 250_000, lead_ppm: 2_000_000, metrics });
    const json = board("submissions", {
      task: { name: "forecast", params: { note: MARKUP.name }, batch_size: 32, score_power: 2 },
      score_to_beat: { score_ppm: 757_463, leader_score_ppm: 750_000, certified: true },
      best_scores: [{ epoch: 11, score_ppm: 750_000, certified: true }],
      counted: false,
      leader: lead(1, 11, 10, { ...named, until: null, lead_ppm: 250_000, scores: won }),
      challengers: [challenger(2, 3, -12_500, { ...named, validators })],
      queue: [queued(3, 2, named)],
      decided: [verdict(4, "lost", -250_000, named)],
      former_leaders: [lead(null, 4, 5)],
      ranking: ranking([miner(1, 750_000, { ...named, rank: 1, certified: true, metrics })]),
    });
    const { context, open } = await visit(t, node);
    await context.route(/\/v1\/competition$/, (route) => route.fulfill({ json }));
    const page = await open("/leaderboard");
    await page.getByText("Epoch 20 did not count.").waitFor();
    await page.locator(".challenger").getByText("Details").click();
    assert.deepEqual(await readTable(page, "Validators’ means for uid 2"), [
      { uid: "0", epochs: "3", lead: "−1.25%" },
    ]);
    assert.equal(await card(page, "Queue").locator(".entrant").textContent(), `uid 3key 3 “${MARKUP.name}”`);
    assert.equal((await readTable(page, "Verdicts"))[0].status, "lost");
    assert.deepEqual(
      (await readTable(page, "Leaders")).map((row) => row.lead),
      ["+200.00%", "unopposed"],
    );
    assert.equal((await readTable(page, "Leaderboard"))[0].score, "0.7500");
    await figure(page, "Score to beat").getByText("0.7575").waitFor();
    await page.getByText("more than 1% above the leader").waitFor();
    await page.locator(".page-details > summary").click();
    await page.getByText("1% in score").waitFor();
    await assertInert(page);
    await audit(page);
    await page.setViewportSize({ width: 390, height: 900 });
    await page.locator(".entry-details").getByText("↓ 2.500").waitFor();
    await page.emulateMedia({ colorScheme: "dark" });
    await page.locator('html[data-theme="dark"]').waitFor();
    await audit(page);
  });
});
