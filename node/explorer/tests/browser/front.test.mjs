// The front page and the playground of a real subnet with a package, metrics, pictures and sound.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { before, describe, test } from "node:test";

import { miner, ranking } from "../unit/support/boards.mjs";
import { gif, mp3, png, SVG, wav } from "../unit/support/files.mjs";
import { audit } from "./support/audit.mjs";
import { defer } from "./support/cleanup.mjs";
import { gallery } from "./support/fixtures.mjs";
import { DESCRIPTION } from "./support/gallery.mjs";
import { assertInert, MARKUP } from "./support/markup.mjs";
import { card, figure, go, openPage, readTable, readVerdict, visit } from "./support/pages.mjs";
import { freePort } from "./support/servers.mjs";

const NAME = "A model with a rather long name";

/** Collects the requests that could reach a miner or a validator. */
function watchCalls(context) {
  const calls = [];
  context.on("request", (request) => {
    const { pathname } = new URL(request.url());
    if (/^\/v1\/(tasks|chat)/.test(pathname)) calls.push(`${request.method()} ${pathname}`);
  });
  return calls;
}

/** Waits until a page has loaded its data again for a later epoch. */
async function untilRefreshed(page) {
  const { epoch } = await (await page.waitForResponse(/v1\/competition$/)).json();
  await page.waitForResponse(
    async (response) => /v1\/competition$/.test(response.url()) && (await response.json()).epoch > epoch,
  );
}

/** Waits until the browser has decoded a picture and a sound, and returns their width and seconds. */
async function decoded(scope) {
  const width = await scope.locator("img").evaluate((image) => image.decode().then(() => image.naturalWidth));
  const seconds = await scope.locator("audio").evaluate(async (audio) => {
    if (audio.readyState === 0) await new Promise((resolve) => (audio.onloadedmetadata = resolve));
    return audio.duration;
  });
  return [width, seconds];
}

async function save(scope, name) {
  const [download] = await Promise.all([
    scope.page().waitForEvent("download"),
    scope.getByRole("link", { name }).click(),
  ]);
  return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()) };
}

const choose = (page, kind, buffer) =>
  page.getByLabel(`Choose your own ${kind}`).setInputFiles({ name: "mine", mimeType: "text/plain", buffer });

describe("a subnet's front page", () => {
  let net, observer, best, weak;

  before(async () => {
    net = await gallery();
    observer = net.nodes.bootnode;
    [best, weak] = [await net.nodes.miner.row(), await net.nodes.weak.row()];
    await net.cli("record", "set", "name", NAME, "--node", "miner");
    const isComplete = ({ ranking: { miners } }) =>
      miners[0].name && miners.every(({ rank, metrics, pay_rao }) => rank && metrics[0] && pay_rao > 0);
    await observer.until("ranked miners", "v1/competition", isComplete);
  });

  /** Opens a route on the observer, whose leaderboard stays as `change` makes it. */
  async function openWith(t, route, change = (real) => real) {
    const real = await observer.get("v1/competition");
    const json = { ...real, ranking: change(real.ranking) };
    const { context, open } = await visit(t, observer);
    await context.route(/v1\/competition$/, (request) => request.fulfill({ json }));
    return { page: await open(route), shown: json.ranking };
  }

  test("an observer shows the task, and each miner's score, metric and pay", async (t) => {
    const { page, shown } = await openWith(t, "/");
    await page.getByText(DESCRIPTION).waitFor();
    const rows = await readTable(page, "Leaderboard");
    assert.deepEqual(
      shown.miners.map(({ uid }) => uid),
      [best.uid, weak.uid],
    );
    assert.deepEqual(
      rows.map(({ miner, ...cells }) => [miner.includes(NAME), ...Object.values(cells).slice(0, 3)]),
      shown.miners.map(({ score_ppm }, at) => [
        at === 0,
        String(at + 1),
        (score_ppm / 1e6).toFixed(4),
        ["1.000 steps", "3.000 steps"][at],
      ]),
    );
    assert.ok(rows[0].pay.startsWith(`${(shown.miners[0].pay_share_ppm / 1e4).toFixed(1)}%`), rows[0].pay);
    await page.getByRole("columnheader", { name: "error ↓" }).waitFor();
    await page.getByText("Scores and metrics are reported by validators with 100% of the stake").waitFor();
    assert.equal(await figure(page, "Score to beat").textContent(), rows[0].score);
    await card(page, "Progress").getByText(NAME).waitFor();
    await page.getByText(/^ganglion join \S{32,} --mine/).waitFor();

    await go(page, "/leaderboard");
    assert.deepEqual(await readTable(page, "Leaderboard"), rows);
    await page.setViewportSize({ width: 360, height: 900 });
    const table = page.getByRole("table", { name: "Leaderboard" });
    await table.getByText("error ↓ 1.000 steps").waitFor();
    const isWhole = (box) => box.scrollWidth <= box.clientWidth && box.scrollHeight <= box.clientHeight;
    assert.ok(await table.getByRole("link", { name: NAME }).evaluate(isWhole));
    assert.ok(await table.locator("..").evaluate(isWhole));
  });

  test("the curve names each holder, breaks at a new task, and charts a metric", async (t) => {
    const { page } = await openWith(t, "/leaderboard", (real) => {
      const now = real.history.at(-1);
      const old = { ...now, epoch: 0, score_ppm: 990_000, hotkey: null, uid: null, task_version: "old" };
      return { ...real, history: [old, now], best: old };
    });
    const progress = card(page, "Progress");
    await progress.getByText(/0\.9900, in epoch 0, on an earlier task\. The line breaks/).waitFor();
    await progress.getByLabel("Charted figure").selectOption({ label: "error ↓" });
    await progress.getByText("Show as a table").click();
    const [now, old] = await readTable(page, "Progress");
    assert.equal(now["error ↓"], "1.000 steps");
    assert.ok(now.note.includes(NAME), now.note);
    assert.match(old.note, /validators name different miners/);
  });

  test("without scores or miners, it says why and shows what is known", async (t) => {
    const paid = [miner(2, null)];
    for (const [state, message, columns] of [
      [ranking(paid, { reporting_stake_ppm: 200_000 }), "a third of the stake, and has them from 20%", 2],
      [ranking(paid, { has_scores: false }), "so only pay is known", 2],
      [ranking([]), "No miner has joined yet", 0],
    ]) {
      const { page } = await openWith(t, "/", () => state);
      const board = card(page, "Leaderboard");
      await board.getByText(message).waitFor();
      assert.equal(await board.getByRole("columnheader").count(), columns);
      assert.equal(await card(page, "Progress").count(), Number(state.has_scores));
      assert.doesNotMatch(await page.getByRole("main").innerText(), /NaN|undefined|null/);
    }
  });

  test("a hostile README is formatted, runs no script and contacts no host", async (t) => {
    const page = await openPage(t, observer, "/", { width: 390, theme: "dark" });
    const readme = page.getByRole("group", { name: "README" });
    await readme.getByRole("heading", { name: "Gallery" }).waitFor();
    await readme.getByRole("columnheader", { name: "Error" }).waitFor();
    assert.equal(await readme.locator("strong").textContent(), "scored");
    const addresses = await readme.getByRole("link").evaluateAll((all) => all.map(({ href }) => href));
    assert.deepEqual(addresses, [page.url(), "https://example.org/rules"]);
    const sizes = await readme.locator("img").evaluateAll(async (all) => {
      await Promise.all(all.map((one) => one.decode()));
      return all.map(({ alt, width, height }) => `${alt} ${width}x${height}`);
    });
    assert.deepEqual(sizes, ["Logo 60x10", "A gradient 120x20", "Vector 60x30"]);
    const text = await readme.textContent();
    assert.ok(text.includes(MARKUP.output), text);
    assert.doesNotMatch(text.replace(MARKUP.output, ""), /[<>\u202e]/);

    await readme.getByRole("link", { name: "More" }).click();
    const folded = readme.getByRole("heading", { name: "Details" });
    assert.ok(await folded.evaluate((one) => one.checkVisibility() && one === document.activeElement));
    assert.equal(page.url(), addresses[0]);
    await assertInert(page);
    await audit(page);
  });

  test("with an open playground, miners answer the sample once", async (t) => {
    const { context, open } = await visit(t, observer);
    const calls = watchCalls(context);
    const page = await open("/");
    const answer = card(page, "Sample").locator(`[data-uid="${best.uid}"]`);
    await answer.getByText("Receipt verified").waitFor();
    assert.deepEqual(await decoded(answer), [32, 0.25]);
    await go(page, "/leaderboard");
    await go(page, "/");
    await untilRefreshed(page);
    await answer.getByText("Receipt verified").waitFor();
    assert.deepEqual(calls, ["POST /v1/tasks"]);
  });

  test("with a closed playground, it shows the package's sample and calls nobody", async (t) => {
    const { spare } = net.nodes;
    const explorer = `127.0.0.1:${await freePort()}`;
    defer(t, await spare.run({ explorer }));
    await spare.until("scores", "v1/competition", ({ ranking }) => ranking.miners[0]?.score_ppm);
    await spare.until("the package", "v1/package", ({ current }) => current.description);
    const { context, open } = await visit(t, `http://${explorer}/`);
    const calls = watchCalls(context);
    const page = await open("/");
    assert.deepEqual(await decoded(card(page, "Sample")), [32, 0.25]);
    assert.match((await readTable(page, "Leaderboard"))[0].score, /^0\.\d{4}$/);
    await untilRefreshed(page);
    await go(page, "/playground");
    await page.getByText("The operator has not published the playground").waitFor();
    assert.deepEqual(calls, []);
  });

  test("a chosen PNG and WAV return intact, with verified receipts", async (t) => {
    const page = await openPage(t, observer, "/playground?timeout=600");
    const { max_input_bytes } = await observer.get("v1/subnet");
    await choose(page, "sound", Buffer.concat([wav(1), Buffer.alloc(max_input_bytes)]));
    await page.getByRole("alert").getByText("This file is too large").waitFor();
    await choose(page, "picture", SVG);
    await page.getByRole("alert").getByText("This file is not PNG, JPEG, GIF or WebP.").waitFor();

    const [picture, sound] = [png(200, 50), wav(1.5)];
    await choose(page, "picture", picture);
    await choose(page, "sound", sound);
    for (const caption of ["PNG, 200 × 50", "WAV, 11.8 KiB"]) await page.getByText(caption).waitFor();
    assert.deepEqual(await decoded(card(page, "Task")), [200, 1.5]);
    await page.getByRole("button", { name: "Ask miners" }).click();
    const answer = page.locator(`[data-uid="${best.uid}"]`);
    await answer.getByText("Receipt verified").waitFor();
    assert.deepEqual(await decoded(answer), [200, 1.5]);
    assert.deepEqual((await save(answer, /^Save.*image$/)).bytes, picture);
    assert.deepEqual((await save(answer, /^Save.*audio$/)).bytes, sound);
    await audit(page);

    await answer.getByRole("button", { name: "Open in Verify" }).click();
    assert.deepEqual(await readVerdict(page), { verdict: "valid", code: null });
    assert.deepEqual(await decoded(card(page, "Signed answer")), [200, 1.5]);
  });

  test("a chosen GIF and MP3 are shown and played", async (t) => {
    const page = await openPage(t, observer, "/playground?timeout=600");
    await choose(page, "picture", gif());
    await choose(page, "sound", mp3(125));
    for (const caption of ["GIF, 1 × 1", "MP3, 11.7 KiB"]) await page.getByText(caption).waitFor();
    assert.deepEqual(await decoded(card(page, "Task")), [1, 3]);
  });

  test("a hostile answer runs no script, contacts no host and names no file", async (t) => {
    const page = await openPage(t, observer, "/playground?timeout=600", { width: 390 });
    await page.getByLabel("Choose your own sound").waitFor({ state: "attached" });
    await page.getByRole("textbox", { name: "Input" }).fill('{"hostile": true}');
    await page.getByRole("button", { name: "Ask miners" }).click();
    const answer = page.locator(`[data-uid="${best.uid}"]`);
    await answer.getByText("This picture is too large to show.").waitFor();
    await answer.getByText(MARKUP.output).waitFor();
    assert.equal(await answer.locator("img").count(), 1);
    assert.equal((await save(answer, /^Save.*html$/)).name, `uid-${best.uid}-1.png`);
    await assertInert(page);
    await audit(page);
  });
});
