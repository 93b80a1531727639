// A sponsor's prize on the front page and on a miner's pages. The gallery subnet has none, so prepared
// rows replace its answers about prizes.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";

import { board, lead, LIMITS, miner, ranking } from "../unit/support/boards.mjs";
import { HEADLINE, lesser, pay, REPORTED, TOKEN } from "../unit/support/prizes.mjs";
import { audit } from "./support/audit.mjs";
import { gallery } from "./support/fixtures.mjs";
import { assertInert, MARKUP } from "./support/markup.mjs";
import { card, figure, visit } from "./support/pages.mjs";
import { openComplete } from "./support/views.mjs";

const COMPETITION = board("submissions", {
  rules: 5,
  competition: { ...LIMITS, gpu_memory_bytes: 15 * 2 ** 30 },
  leader: lead(7, 11, 10, { until: null, share_ppm: 1_000_000 }),
  ranking: ranking([miner(7, 500_000, { rank: 1 })], { score_to_beat_ppm: 510_000 }),
});
const LINES = {
  paid: "1,800 USDC",
  unsettled: "about 240 USDC wait for trials, and are this miner's only if the waiting entries lose",
  address: "none, so pay waits. Set one with `ganglion payee ADDRESS`",
};

const banner = (page) => page.locator(".home-banner");
const headline = (page) => banner(page).locator(".prize-headline");
const badges = (scope) => scope.locator(".badge").allTextContents();

describe("a sponsor's prize", () => {
  let observer, winner, validator;

  before(async () => {
    const { nodes } = await gallery();
    observer = nodes.bootnode;
    winner = await nodes.miner.row();
    validator = (await observer.get("v1/metagraph")).rows.find(({ role }) => role === "validator");
  });

  /** `replies` maps the paths under `v1/` to their JSON, or to null for a 404. */
  async function openWith(t, route, replies, options) {
    const { context, base } = await visit(t, observer, options);
    for (const [path, json] of Object.entries(replies)) {
      const matches = ({ pathname, search }) => pathname + search === `/v1/${path}`;
      await context.route(matches, (request) => request.fulfill(json ? { json } : { status: 404 }));
    }
    return openComplete(context, `${base}#${route}`);
  }

  const openFront = (t, prizes, options) =>
    openWith(t, "/", { prizes: { prizes }, competition: COMPETITION }, options);

  for (const width of [1280, 390]) {
    test(`the first screen has what is still to be won, the end and the check, at ${width} px`, async (t) => {
      const page = await openFront(t, [lesser("unconfirmed"), HEADLINE], { width });
      assert.equal(await headline(page).locator("strong").textContent(), "5,520 USDC");
      await headline(page)
        .getByText(/Ends on 1[67] Apr 2030.* Committed for 2d/)
        .waitFor();
      assert.deepEqual(await badges(headline(page)), ["Checked on the chain", "Verified stablecoin"]);
      // On a busy machine the real node shows notices, which push the whole page down.
      const end = await headline(page).evaluate((prize) => {
        for (const notices of prize.ownerDocument.querySelectorAll(".banners"))
          notices.style.display = "none";
        return prize.getBoundingClientRect().bottom;
      });
      assert.ok(end < 700, `the prize ends at ${end} px`);
      assert.doesNotMatch(await banner(page).innerText(), /1,000,000/);

      const format = card(page, "Entry format and rewards");
      assert.match(await figure(format, "Prize").textContent(), /^5,520 USDC/);
      assert.match(await figure(format, "Rewards").textContent(), /units per day/);
      assert.match(await format.textContent(), /15(\.0+)?\sGiB of GPU memory/);
      assert.match(
        await figure(format, "Dates").textContent(),
        /; the prize ends on 1[67] Apr 2030, [\d:]+$/,
      );
      await audit(page);
    });
  }

  test("a headline that this node has not checked says so, and names a stop", async (t) => {
    const page = await openFront(t, [{ ...HEADLINE, ...REPORTED, stopped: true }]);
    await headline(page).getByText("its sponsor has stopped it").waitFor();
    assert.equal((await badges(headline(page)))[0], "Reported, not checked");
    for (const text of [REPORTED.source, HEADLINE.address, "ganglion prize show --rpc URL", "unaudited"])
      await card(page, "Sponsored prize").getByText(text).waitFor();
  });

  test("a prize that is not committed stays below the leaderboard, and is marked", async (t) => {
    const marks = { unconfirmed: "Unconfirmed", unfunded: "Not funded", ended: "Ended" };
    const page = await openFront(t, Object.keys(marks).map(lesser));
    const list = card(page, "Sponsored prizes");
    await list.waitFor();
    const expected = Object.values(marks).flatMap((mark) => [mark, "Reported, not checked"]);
    assert.deepEqual(await badges(list), expected);
    assert.ok((await list.boundingBox()).y > (await card(page, "Leaderboard").boundingBox()).y);
    assert.doesNotMatch(await banner(page).innerText(), /prize|USDC/i);
    assert.equal(await figure(page, "Prize").count(), 0);
  });

  test("a token that calls itself USDC stays text, and is not taken for the real one", async (t) => {
    const claim = `token ${TOKEN}, which calls itself "<b>USDC</b> \`x\`" (unverified)`;
    const texts = { remaining_text: "5,520 tokens", amount_text: "7,200 tokens", token_text: claim };
    const page = await openFront(t, [{ ...HEADLINE, ...texts, token_name: null }]);
    await headline(page).getByText(claim).waitFor();
    assert.equal(await headline(page).locator("strong").textContent(), "5,520 tokens");
    assert.equal((await badges(headline(page)))[1], "Unverified token");
    assert.equal(await headline(page).locator("b, code").count(), 0);
  });

  test("hostile prizes stay text, fit a phone, and cannot push the headline out of the list", async (t) => {
    const hostile = {
      summary: MARKUP.name + "W".repeat(300),
      source: MARKUP.error,
      token_text: MARKUP.version + "W".repeat(300),
      chain_text: MARKUP.output,
    };
    const others = [1, 2, 3, 4].map((at) => ({
      ...lesser("new", at),
      ...hostile,
      address: MARKUP.output + at,
    }));
    const page = await openFront(t, [...others, { ...HEADLINE, ...hostile }], { theme: "dark", width: 390 });
    const list = card(page, "Sponsored prizes");
    await list.getByText("The command lists 2 more prizes.").waitFor();
    await list.getByText(HEADLINE.address).waitFor();
    assert.equal(await list.getByText(MARKUP.name).count(), 3);
    await assertInert(page);
    await audit(page);
  });

  test("miners are told to name a payee", async (t) => {
    const page = await openWith(t, "/", { prizes: { prizes: [HEADLINE] } });
    await card(page, "Join as a miner").getByText("--payee ADDRESS").waitFor();
    // Leaving the front page would revoke the URLs of pictures that may still be loading.
    const join = await openWith(t, "/join", { prizes: { prizes: [HEADLINE] } });
    await join.getByText(/--mine.* --payee ADDRESS$/).waitFor();
  });

  test("a miner, a contestant and their account show what is paid, and what pay waits for", async (t) => {
    const money = { prizes: [pay(LINES, { token_text: MARKUP.version })] };
    const byUid = { [`prizes/pay?uid=${winner.uid}`]: money };
    for (const [route, replies] of [
      [`/uid/${winner.uid}`, byUid],
      [`/uid/${winner.uid}`, { ...byUid, competition: COMPETITION, [`submissions/${winner.uid}`]: null }],
      [`/account/${winner.coldkey}`, { [`prizes/pay?coldkey=${winner.coldkey}`]: money }],
    ]) {
      const page = await openWith(t, route, replies, { width: 390, expected: /404.*v1\/submissions/ });
      const shown = card(page, "Prize money");
      for (const [label, text] of Object.entries(LINES))
        await figure(shown, label).getByText(text.replaceAll("`", "")).waitFor();
      assert.equal(await shown.locator("code").textContent(), "ganglion payee ADDRESS");
      await assertInert(page);
      await audit(page);
    }
  });

  test("without a prize, or without its routes, no page mentions one", async (t) => {
    const missing = { prizes: null, [`prizes/pay?uid=${winner.uid}`]: null };
    const pages = [
      ["/", { competition: COMPETITION }],
      ["/", missing],
      ["/join", { competition: COMPETITION }],
      [`/uid/${winner.uid}`, {}],
      [`/uid/${winner.uid}`, missing],
      [`/account/${validator.coldkey}`, {}],
    ];
    for (const [route, replies] of pages) {
      const expected = replies === missing ? /status of 404.*v1\/prizes/ : undefined;
      const page = await openWith(t, route, replies, { expected });
      assert.doesNotMatch(await page.getByRole("main").innerText(), /prize|sponsor|--payee/i, route);
      await page.close();
    }
  });
});
