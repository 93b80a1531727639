import assert from "node:assert/strict";
import { before, describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { digits } from "./support/fixtures.mjs";
import { metagraphEpoch, notices, openPage, untilCondition, visit } from "./support/pages.mjs";
import { waitFor } from "./support/wait.mjs";

const TABS = 10;

const untilAfter = (page, epoch) =>
  waitFor(`the page to pass epoch ${epoch}`, async () => (await metagraphEpoch(page)) > epoch);

/** Returns a function that asserts that the document has not been loaded again since. */
async function markDocument(page) {
  const origin = () => page.evaluate(() => performance.timeOrigin);
  const first = await origin();
  return async () => assert.equal(await origin(), first, "the page was reloaded");
}

describe("live updates", () => {
  let net, node;

  before(async () => {
    net = await digits();
    node = net.nodes.bootnode;
  });

  test("a new epoch appears without disturbing what the viewer types", async (t) => {
    const page = await openPage(t, node, "/metagraph");
    const assertSameDocument = await markDocument(page);
    const { hotkey } = net.nodes.miner;
    const filter = page.getByRole("searchbox", { name: /^Filter/ });
    await filter.fill(hotkey.slice(0, 8));
    await untilAfter(page, (await node.get("v1/status")).epoch);
    await page.keyboard.type(hotkey.slice(8, 12));
    assert.equal(await filter.inputValue(), hotkey.slice(0, 12));
    await assertSameDocument();
  });

  test("the page of a future epoch fills in when the epoch is certified", async (t) => {
    const { open } = await visit(t, node);
    const epoch = (await node.get("v1/status")).epoch + 2;
    const page = await open(`/epoch/${epoch}`);
    await page.getByRole("table", { name: "Payouts" }).waitFor();
    await page.getByRole("heading", { name: `Epoch ${epoch}`, exact: true }).waitFor();
  });

  test("a browser without shared workers updates too", async (t) => {
    const { context, open } = await visit(t, node);
    await context.addInitScript(() => delete window.SharedWorker);
    const page = await open("/metagraph");
    await untilAfter(page, await metagraphEpoch(page));
  });

  test("ten tabs all load and update, although a host allows six connections", async (t) => {
    const { open } = await visit(t, node);
    const pages = [];
    while (pages.length < TABS) pages.push(await open("/metagraph"));
    const { epoch } = await node.get("v1/status");
    for (const page of pages) await untilAfter(page, epoch);

    // The tab that opened the event stream is not needed to keep it.
    await pages[0].close();
    await untilAfter(pages.at(-1), (await node.get("v1/status")).epoch);
  });

  test("a restart of the node shows a banner, and the page recovers by itself", async (t) => {
    const page = await openPage(t, node, "/metagraph", { expected: /^Failed to load resource/ });
    const assertSameDocument = await markDocument(page);
    const banner = notices(page).getByText("Disconnected from the node.");
    await untilCondition(page, "Live");

    await net.stopNode(node);
    let last;
    try {
      await banner.waitFor();
      await untilCondition(page, "Disconnected");
      last = await metagraphEpoch(page);
      await page.getByRole("table", { name: "Participants" }).waitFor();
      await audit(page);
    } finally {
      await net.startNode(node);
    }

    await banner.waitFor({ state: "detached" });
    await untilCondition(page, "Live");
    await untilAfter(page, last);
    await assertSameDocument();
  });
});
