import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";

import { inspect } from "./support/audit.mjs";
import { MARKUP } from "./support/markup.mjs";
import { go, openPage, readTable, readVerdict } from "./support/pages.mjs";
import { startTracks } from "./support/subnets.mjs";

const choose = (page, name) =>
  page.getByRole("group", { name: "Track", exact: true }).getByRole("button", { name }).click();

describe("a subnet with tracks", () => {
  let net, node, epoch, large, small;

  before(async () => {
    net = await startTracks();
    node = net.nodes.bootnode;
    ({ epoch } = await node.get("v1/status"));
    [large, small] = [await net.nodes.miner.row(), await net.nodes.rival.row()];
  });
  after(() => net?.stop());

  test("an epoch and its proof show each track's share, pay, miners and leader", async (t) => {
    const page = await openPage(t, node, `/epoch/${epoch}`);
    const rows = await readTable(page, "Pay by track");
    assert.deepEqual(
      rows.map(({ track, share, paid, miners, leader }) => [track, share, Math.round(paid), miners, leader]),
      [
        ["large", "60%", 30, "1", `uid ${large.uid}`],
        ["small", "30%", 15, "1", `uid ${small.uid}`],
        ["empty", "10%", 0, "0", "–"],
      ],
    );

    await go(page, `/verify?epoch=${epoch}&hotkey=${small.hotkey}`);
    assert.deepEqual(await readVerdict(page), { verdict: "consistent", code: null });
    assert.deepEqual(await readTable(page, "Pay by track"), rows);
  });

  test("a miner is ranked and explained within its track", async (t) => {
    const page = await openPage(t, node, "/metagraph?q=small");
    const [row, ...others] = await readTable(page, "Participants");
    assert.deepEqual([row.uid, row.track, row.rank, others], [String(small.uid), "small", "1", []]);
    assert.match(row.role, /leader/);
    await inspect(page, "tracks-metagraph");

    await go(page, `/uid/${small.uid}`);
    await page.getByText("Of 1 miner on track small").waitFor();
    await page.getByText("Keep the lead").waitFor();
  });

  test("the selector chooses the leader, and the command to join", async (t) => {
    const page = await openPage(t, node, "/leaderboard?track=unknown");
    await page.getByRole("heading", { name: `Uid ${large.uid}` }).waitFor();
    await choose(page, "empty");
    await page.getByText("the track’s pay is burned").waitFor();
    await choose(page, "small");
    await page.getByRole("heading", { name: `Uid ${small.uid}` }).waitFor();
    await inspect(page, "tracks-leaderboard");

    await go(page, "/join");
    await choose(page, "small");
    await page.getByText(/^ganglion join \S+ --mine --track=small --worker-command COMMAND$/).waitFor();
    await inspect(page, "tracks-join");
  });

  test("the playground asks only the chosen track, with a sample of it", async (t) => {
    const page = await openPage(t, net.nodes.validator, "/playground");
    await choose(page, "small");
    await Promise.all([
      page.waitForResponse(/tasks\/sample.*track=small/),
      page.getByRole("button", { name: "Load a sample" }).click(),
    ]);
    await page.waitForFunction(() => /^{\s+"text"/.test(document.querySelector("textarea").value));
    await page.getByRole("button", { name: "Ask miners" }).click();
    await page.getByText("Receipt verified").waitFor();
    assert.deepEqual(await page.getByRole("link", { name: /^uid/ }).allTextContents(), [`uid ${small.uid}`]);
  });

  test("a revision shows the proposed tracks beside those in force", async (t) => {
    await net.cli(
      "subnet",
      "revise",
      "--track",
      "small=0.4",
      "--track",
      "empty=0",
      "--effective",
      "1000",
      "--coldkey",
      "validator",
      "--node",
      "validator",
    );
    const page = await openPage(t, node, "/parameters");
    const inForce = await readTable(page, "Tracks in force");
    const params = JSON.stringify({ note: MARKUP.name });
    assert.deepEqual(inForce[1], { track: "small", share: "30%", least: "0.05", params });
    const proposed = await readTable(page, "Tracks of revision 1");
    assert.deepEqual(
      proposed.map(({ share }) => share),
      ["60%", "40%", "retired"],
    );
    await inspect(page, "tracks-parameters");
  });

  test("an empty or dead track is not healthy, and hides no other track's scores", async (t) => {
    const page = await openPage(t, node, "/?track=empty");
    const verdict = page.locator(".verdict");
    await verdict.getByText("track empty has no miner, so its 10% of the pay is burned").waitFor();
    await page.getByText("No miner is on this track yet").waitFor();

    writeFileSync(join(net.nodes.rival.directory, "worker", "fail"), "");
    await verdict.getByText("track small has weights from at most half of the stake").waitFor();
    writeFileSync(join(net.nodes.validator.directory, "worker", "track-small", "fail"), "");
    await verdict.getByText("track small is no longer scored by 100% of the stake").waitFor();
    assert.doesNotMatch(await verdict.textContent(), /Healthy|is scoring/);
    await page.getByRole("button", { name: /^large [01]\.\d{4}/ }).click();
    await page.getByRole("link", { name: `Uid ${large.uid}`, exact: true }).waitFor();
    assert.match((await readTable(page, "Leaderboard"))[0].score, /^[01]\.\d{4}$/);
    await inspect(page, "tracks-home");
  });
});
