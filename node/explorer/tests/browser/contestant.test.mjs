// A competition as a contestant sees it. The gallery subnet serves a real package, and the states of a
// competition replace its answers about entries.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, test } from "node:test";

import {
  board,
  challenger,
  COMMITMENT,
  estimate,
  lead,
  miner,
  queued,
  ranking,
  scores,
} from "../unit/support/boards.mjs";
import { audit } from "./support/audit.mjs";
import { gallery } from "./support/fixtures.mjs";
import { assertInert, MARKUP } from "./support/markup.mjs";
import { bottomOf, card, figure, go, readTable, visit } from "./support/pages.mjs";
import { startProxy } from "./support/proxy.mjs";
import { freePort } from "./support/servers.mjs";

const PREFIX = "/subnets/gallery/";
const AHEAD = `Ahead by 36 %. Earliest verdict in about 5 minutes (13 epochs). ${MARKUP.name}.`;
const SOON = "Its trial likely begins in about 5 minutes (13 epochs).";
const WIN = "A clear win takes about 20 minutes (51 epochs).";
const LINKS = [
  { name: `baseline ${MARKUP.name}`, url: "https://example.org/baseline" },
  { name: "script", url: "javascript:window.ran=1" },
];
const SAMPLE = { passages: Array.from({ length: 60 }, (_, at) => `Passage ${at}`), query: "A small dog" };

const button = (page, what) => page.getByRole("link", { name: `Download the ${what}` }).first();
const commands = (page) => card(page, "Submit an entry").locator(".join-command").allTextContents();

/** Runs in the page. */
function needsNoScrolling(element) {
  for (let box = element; !box.matches("section"); box = box.parentElement)
    if (box.scrollHeight > box.clientHeight + 1) return false;
  return true;
}

describe("a contestant's pages", () => {
  const stops = [];
  let site, archive, rival, current, nodeFlag;

  before(async () => {
    const { spare, miner: node } = (await gallery()).nodes;
    const explorer = `127.0.0.1:${await freePort()}`;
    stops.push(await spare.run({ explorer }));
    await spare.untilEpoch((await node.get("v1/status")).epoch + 1);
    ({ current } = await spare.until("the package", "v1/package", (all) => all.current?.description));
    // Only a competition serves its archive, so another of the node's routes stands in for it.
    const url = `v1/package/${current.digest}/readme`;
    archive = { state: "ready", url, file_name: "gallery-package.tar", bytes: current.size };
    rival = (await node.row()).uid;
    nodeFlag = `--node subnet-${(await node.get("v1/status")).subnet.slice(0, 8)}`;
    const proxy = await startProxy(`http://${explorer}`, PREFIX);
    stops.push(proxy.stop);
    site = `http://127.0.0.1:${proxy.port}${PREFIX}`;
  });
  after(() => Promise.all(stops.map((stop) => stop())));

  /** `offer` is the leader's. Without one, the node has none of the new routes and fields. */
  async function openCompetition(t, route, offer, options) {
    const added = (fields) => (offer ? fields : {});
    const trial = challenger(rival, 3, 360_000, {
      hold: 768,
      scores: scores(680_000, { lead_ppm: 360_000 }),
    });
    const privacy = { private: offer?.state !== "ready", released_at: 120 };
    const replies = {
      competition: board("submissions", {
        rules: 5,
        leader: lead(7, 11, 10, { until: null, share_ppm: 1_000_000, ...privacy }),
        challengers: [{ ...trial, ...added(estimate(AHEAD)) }],
        queue: [queued(9, 2, added(estimate(SOON)))],
        ranking: ranking([miner(7, 500_000, { rank: 1 }), miner(rival, 680_000)], {
          score_to_beat_ppm: 510_000,
        }),
        ...added({ win_time: { text: WIN } }),
      }),
      [`submissions/${rival}`]: { ...trial, status: "on_trial", submitted_at: 17, decided_at: null },
      package: { current: { ...current, links: LINKS } },
      "package/*/sample": { input: SAMPLE },
      downloads: offer && { package: archive, leaders: [{ commitment: COMMITMENT, ...offer }] },
    };
    const { context, open } = await visit(t, site, options);
    for (const [path, json] of Object.entries(replies))
      await context.route(`**/v1/${path}`, (request) => request.fulfill(json ? { json } : { status: 403 }));
    return open(route);
  }

  const PRIVATE = { state: "private", url: null, released_at: 120, released_in_ms: 540_000 };

  for (const width of [1280, 390]) {
    test(`the first screen has the task, the score to beat and the package, at ${width} px`, async (t) => {
      const page = await openCompetition(t, "/", PRIVATE, { width });
      await page.getByText("private for about 9 min more (until epoch 120)").waitFor();
      for (const part of [
        page.getByText(current.description),
        figure(page, "Score to beat"),
        button(page, "package"),
      ]) {
        const bottom = await bottomOf(part);
        assert.ok(bottom < 700, `${part} ends at ${bottom} px`);
      }
      assert.equal(await button(page, "leader").count(), 0);
      const links = page.getByRole("list", { name: "The package’s links" }).getByRole("link");
      assert.deepEqual(await links.evaluateAll((all) => all.map(({ href }) => href)), [LINKS[0].url]);

      assert.ok(await page.getByText(SAMPLE.query).evaluate(needsNoScrolling), "a long field hides the next");
      await assertInert(page);
      await audit(page);
    });
  }

  test("the button saves the offered file from the public listener, under a sub-path", async (t) => {
    const page = await openCompetition(t, "/", PRIVATE);
    const [download] = await Promise.all([page.waitForEvent("download"), button(page, "package").click()]);
    const saved = readFileSync(await download.path());
    assert.equal(download.suggestedFilename(), archive.file_name);
    assert.ok(saved.includes("Gallery"));

    const [unpack, join, ...rest] = await commands(page);
    const folder = `package-${current.digest.slice(0, 12)}`;
    assert.equal(
      unpack,
      `mkdir ${folder} && touch ${folder}/.ganglion-download && tar -xf ${archive.file_name} -C ${folder}`,
    );
    assert.match(join, /^ganglion join \S+$/);
    assert.deepEqual(rest, [
      `ganglion dev --once --submission mine --against baseline ${nodeFlag}`,
      `ganglion submit mine ${nodeFlag}`,
      `ganglion submission status ${nodeFlag}`,
    ]);
    await card(page, "Submit an entry").getByText(WIN).waitFor();
  });

  test("a public leader comes with a warning, and a refusal is explained", async (t) => {
    // This node has no leader, so it refuses as it would if the offer had just ended.
    const offer = { state: "ready", url: "v1/downloads/leader", file_name: "leader.tar", bytes: 2 ** 20 };
    const page = await openCompetition(t, "/", offer, { expected: /status of 40[34].*downloads\/leader/ });
    await page.getByText("stranger’s code").waitFor();
    await page.getByText("How to run it safely").click();
    await page.getByText("--against leader.tar").waitFor();
    await button(page, "leader (1 MiB)").click();
    await page.getByRole("alert").getByText("no longer offers it").waitFor();
    assert.equal((await commands(page))[2], `ganglion dev --once --submission mine --leader ${nodeFlag}`);
    await audit(page);
  });

  test("every command but `join` selects the node of this subnet", async (t) => {
    const page = await openCompetition(t, "/", { state: "not_offered", url: null });
    for (const route of ["/", "/join", "/leaderboard", `/uid/${rival}`]) {
      await go(page, route);
      const shown = page.getByRole("main").locator("code", { hasText: /^ganglion (?!join)/ });
      await shown.first().waitFor({ state: "attached" });
      for (const command of await shown.allTextContents()) assert.ok(command.endsWith(nodeFlag), command);
    }
  });

  test("every page shows the node's estimates, one rank, and no gauge of the longest trial", async (t) => {
    const page = await openCompetition(t, "/", PRIVATE);
    const estimates = { "/": [AHEAD, SOON], "/leaderboard": [AHEAD, SOON], [`/uid/${rival}`]: [AHEAD] };
    for (const [route, texts] of Object.entries(estimates)) {
      await go(page, route);
      for (const text of texts) await page.getByText(text).waitFor();
      const shown = await page.getByRole("main").innerText();
      assert.doesNotMatch(shown, /768 epochs|(?<!submission-\w*)ababab/, route);
      assert.equal(shown.split("more than 2% above the leader").length, 2, route);
      assert.equal(await page.locator(".hold-gauge").count(), 0);
      await assertInert(page);
    }
    // By incentive, this miner is the gallery's first.
    assert.equal(await figure(page, "Rank").textContent(), "–");
    await go(page, "/metagraph");
    assert.equal((await readTable(page, "Participants")).find(({ uid }) => Number(uid) === rival).rank, "–");
  });

  test("a contestant's page keeps incentive, consensus and the commitment under its details", async (t) => {
    const page = await openCompetition(t, `/uid/${rival}`, PRIVATE, { width: 390, theme: "dark" });
    await card(page, "Is it better?").getByText("Its lead is +36.00%").waitFor();
    assert.equal(await page.locator('[data-stat="Incentive"], [data-stat="Consensus"]').count(), 0);
    await page.locator('[data-stat="Score"]').getByText("The mean in its trial").waitFor();
    await audit(page);
    await page.getByText("Details", { exact: true }).click();
    for (const label of ["Incentive", "Consensus", "Commitment"]) await figure(page, label).waitFor();
  });

  test("a node without downloads and estimates still gives the whole way", async (t) => {
    const page = await openCompetition(t, "/", undefined, { expected: /status of 403.*v1\/downloads$/ });
    await page.getByText("private until epoch 120").waitFor();
    assert.equal(await button(page, "package").count(), 0);
    assert.equal((await commands(page))[1], `ganglion package download ${nodeFlag}`);
    await go(page, "/leaderboard");
    await card(page, "Queue")
      .getByText(/^At most .* \(16 epochs\)$/)
      .waitFor();
  });
});
