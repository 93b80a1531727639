import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { audit } from "./support/audit.mjs";
import { defer } from "./support/cleanup.mjs";
import { echo } from "./support/fixtures.mjs";
import { figure, readVerdict, visit } from "./support/pages.mjs";
import { freePort } from "./support/servers.mjs";
import { importSnapshot } from "./support/snapshot.mjs";

const SCREENSHOTS = process.env.EXPLORER_SCREENSHOTS;
const ERA_EPOCHS = 4;

const rao = async (page, label) => Number(await figure(page, label).locator("data").getAttribute("value"));
const steps = (page, state) =>
  page.locator(`[data-step][data-state="${state}"]`).evaluateAll((all) => all.map((one) => one.dataset.step));

async function inspect(page, name) {
  if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
  await audit(page);
}

async function paidIn(node, epoch, hotkey) {
  return (await node.get(`v1/epochs/${epoch}`)).rows.find((row) => row.hotkey === hotkey).paid_rao;
}

/** Waits until an era in which the miner was paid has closed. */
async function paidEra({ validator, miner: { hotkey } }) {
  const isPaid = ({ rows }) => rows.some((row) => row.hotkey === hotkey && row.incentive > 0);
  const { epoch } = await validator.until("a paid miner", "v1/metagraph", isPaid);
  const last = Math.ceil(epoch / ERA_EPOCHS) * ERA_EPOCHS;
  const first = last - ERA_EPOCHS + 1;
  await validator.untilEpoch(last + 1);
  let paid = 0;
  for (let at = first; at <= last; at++) paid += await paidIn(validator, at, hotkey);
  return { first, last, paid };
}

test("a visitor proves an old payout and an era's pay on a node that joined later", async (t) => {
  const net = await echo();
  const { latecomer, miner, validator } = net.nodes;
  const { hotkey, coldkey } = await miner.row();
  const era = await paidEra(net.nodes);
  const at = Math.max(era.last, await importSnapshot(net, latecomer)) + 1;
  const explorer = `127.0.0.1:${await freePort()}`;
  defer(t, await latecomer.run({ explorer }));
  await Promise.all([latecomer.untilEpoch(at), validator.untilEpoch(at)]);
  const { context, open } = await visit(
    t,
    { url: `http://${explorer}/` },
    { expected: /404.*\/cut$|503.*\/proof\// },
  );

  const page = await open("/epoch/2");
  const submit = page.getByRole("button", { name: "Fetch and verify" });
  await page.getByRole("link", { name: "Prove a payout of this epoch" }).click();
  await page.getByLabel("Uid or hotkey").fill(hotkey);
  await submit.click();
  assert.deepEqual(await readVerdict(page), { verdict: "consistent", code: null });
  assert.equal(await rao(page, "Paid"), await paidIn(validator, 2, hotkey));
  assert.deepEqual((await steps(page, "passed")).slice(2), ["Result header", "Era", "Epoch", "Row"]);
  await inspect(page, "old-payout");

  const { cut } = await validator.get(`v1/epochs/${at}`);
  await page.getByRole("textbox", { name: "Checkpoint" }).fill(`${at}:${cut}`);
  await page.getByRole("heading", { name: "Valid for your checkpoint" }).waitFor();
  await page.getByRole("button", { name: "Pay in an era" }).click();
  await page.getByRole("textbox", { name: "Epoch", exact: true }).fill(String(era.last));
  await page.getByRole("textbox", { name: "Coldkey" }).fill(coldkey);
  await submit.click();
  assert.equal(await figure(page, "Era").textContent(), `Epochs ${era.first} to ${era.last}`);
  assert.equal(await rao(page, "Mining"), era.paid);
  await inspect(page, "era-pay");

  // The node answers with a valid proof, but not the requested one.
  const proof = await validator.get(`v1/epochs/2/proof/${hotkey}?at=${at}`);
  await context.route(/\/proof\//, (route) => route.fulfill({ json: proof }));
  await submit.click();
  await page.getByRole("heading", { name: "Proof refused (claim)" }).waitFor();

  const buffer = Buffer.from(JSON.stringify({ ...proof, era: { ...proof.era, row: proof.epoch.row } }));
  await page.getByLabel("Proof file").setInputFiles({ name: "forged.json", mimeType: "text/plain", buffer });
  assert.deepEqual(await readVerdict(page, "forged.json"), { verdict: "refused", code: "merkle" });
  assert.deepEqual(await steps(page, "failed"), ["Era"]);
  await inspect(page, "forged-era");
});
