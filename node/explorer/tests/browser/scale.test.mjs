// No testnet has 4,096 uids, so the metagraph and its history are made up from a real node's answers.

import assert from "node:assert/strict";
import { describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { echo } from "./support/fixtures.mjs";
import { readTable, visit } from "./support/pages.mjs";

const UIDS = 4096;
const VALIDATORS = 64;
const MAX_ELEMENTS = 5000;

function makeRows({ miner, validator }) {
  return Array.from({ length: UIDS }, (_, uid) => {
    const hotkey = `5${String(uid).padStart(47, "H")}`;
    // Stakes above 2^53 that a floating-point number could not tell apart.
    if (uid < VALIDATORS) return { ...validator, uid, hotkey, stake_rao: String(2n ** 55n + BigInt(uid)) };
    return { ...miner, uid, hotkey, incentive: uid, rank: UIDS - uid };
  });
}

function makeHistory(url) {
  const epochs = Array.from({ length: Number(url.searchParams.get("epochs")) }, (_, index) => index + 1);
  const uids = url.searchParams.get("uids").split(",").map(Number);
  const series = (uid) => epochs.map((epoch) => uid + epoch);
  return { epochs, rows: uids.map((uid) => ({ uid, incentive: series(uid), dividends: series(uid) })) };
}

async function openLargeMetagraph(t, options) {
  const { nodes } = await echo();
  const rows = makeRows({ miner: await nodes.miner.row(), validator: await nodes.validator.row() });
  const json = { ...(await nodes.bootnode.get("v1/metagraph")), rows };
  const { context, open } = await visit(t, nodes.bootnode, options);
  await context.route(/v1\/metagraph$/, (route) => route.fulfill({ json }));
  await context.route(/v1\/history\?/, (route) =>
    route.fulfill({ json: makeHistory(new URL(route.request().url())) }),
  );
  return { page: await open("/metagraph?sort=uid"), rows };
}

const untilFirstUid = (page, uid) =>
  page
    .locator("tbody tr:first-child")
    .getByRole("link", { name: `uid ${uid}`, exact: true })
    .waitFor();

describe("a metagraph of 4,096 uids", () => {
  test("sorts, pages and filters all of them, and keeps the document small", async (t) => {
    const { page, rows } = await openLargeMetagraph(t);
    await page.getByText("1–50 of 4,096").waitFor();
    await page
      .getByRole("img", { name: /^dividends from/ })
      .nth(49)
      .waitFor();
    assert.ok((await page.locator("*").count()) < MAX_ELEMENTS);

    await page.getByRole("button", { name: "Stake", exact: true }).click();
    await untilFirstUid(page, VALIDATORS - 1);
    await page.getByRole("button", { name: "Incentive", exact: true }).click();
    await untilFirstUid(page, UIDS - 1);
    await page.getByRole("button", { name: "Next page" }).click();
    await untilFirstUid(page, UIDS - 51);
    await page.getByRole("combobox", { name: "Page" }).selectOption("82");
    await page.getByText("4,051–4,096 of 4,096").waitFor();

    await page.getByRole("searchbox", { name: /^Filter/ }).fill(rows[3210].hotkey.slice(-8));
    await untilFirstUid(page, 3210);
    assert.equal((await readTable(page, "Participants")).length, 1);
  });

  test("fits a phone", async (t) => {
    const { page } = await openLargeMetagraph(t, { theme: "dark", width: 390 });
    await page.getByRole("combobox", { name: "Sort by" }).selectOption("stake");
    await untilFirstUid(page, VALIDATORS - 1);
    await audit(page);
  });
});
