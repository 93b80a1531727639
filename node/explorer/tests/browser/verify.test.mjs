import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { digits } from "./support/fixtures.mjs";
import { card, figure, openPage, readVerdict, visit } from "./support/pages.mjs";

const PROOFS = process.env.GANGLION_TEST_PROOFS;
const VALID = { verdict: "valid", code: null };
const refused = (code) => ({ verdict: "refused", code });

/** Changes the last digit of a hexadecimal string. */
const altered = (hex) => hex.slice(0, -1) + (hex.endsWith("0") ? "1" : "0");

async function verifyFile(page, name, proof) {
  const buffer = Buffer.from(JSON.stringify(proof));
  await page.getByLabel("Proof file").setInputFiles({ name, mimeType: "application/json", buffer });
  return readVerdict(page, name);
}

describe("verifying proofs", () => {
  let net, node, epoch, row, proof, checkpoint;

  before(async () => {
    net = await digits();
    node = net.nodes.bootnode;
    ({ epoch } = await node.get("v1/status"));
    const { hotkey } = net.nodes.miner;
    row = (await node.get(`v1/epochs/${epoch}`)).rows.find((one) => one.hotkey === hotkey);
    proof = await net.cli(
      "epoch",
      "prove",
      String(epoch),
      hotkey,
      "--from-checkpoint",
      "1",
      "--node",
      node.name,
    );
    checkpoint = `1:${(await net.nodes.validator.get("v1/epochs/1")).cut}`;
  });

  test("a payout's link leads to its proof, which is valid only for the right checkpoint", async (t) => {
    const page = await openPage(t, node, `/epoch/${epoch}`);
    await page.getByRole("link", { name: `Verify the payout of uid ${row.uid}` }).click();
    assert.deepEqual(await readVerdict(page), { verdict: "consistent", code: null });
    assert.equal(await figure(page, "Paid").textContent(), `${(row.paid_rao / 1e9).toFixed(9)} units`);
    await card(page, "What was not checked").getByText("The checkpoint.").waitFor();

    const field = page.getByRole("textbox", { name: "Checkpoint" });
    await field.fill(checkpoint);
    await page.getByRole("heading", { name: "Valid for your checkpoint" }).waitFor();
    await field.fill(altered(checkpoint));
    await page.getByRole("heading", { name: "Proof refused (checkpoint)" }).waitFor();
    await audit(page);
  });

  test("the file of `ganglion epoch prove` is verified without the node's help", async (t) => {
    const { context, open } = await visit(t, node, { expected: /ERR_INTERNET_DISCONNECTED/ });
    const page = await open(`/verify?checkpoint=${checkpoint}`);
    await context.setOffline(true);
    assert.deepEqual(await verifyFile(page, "good.json", proof), VALID);

    const forged = structuredClone(proof);
    forged.claim.merkle = altered(forged.claim.merkle);
    assert.deepEqual(await verifyFile(page, "forged.json", forged), refused("merkle"));
    assert.equal(await figure(page, "Paid").count(), 0);
  });

  test("a node that serves a tampered proof, or another participant's, is found out", async (t) => {
    const unsigned = structuredClone(proof);
    unsigned.links.at(-1).certificate = altered(unsigned.links.at(-1).certificate);
    const cases = [
      [row.hotkey, unsigned, "signature"],
      [net.nodes.weak.hotkey, proof, "hotkey"],
    ];
    for (const [hotkey, json, code] of cases) {
      const { context, open } = await visit(t, node);
      await context.route(/\/proof\//, (route) => route.fulfill({ json }));
      const page = await open(`/verify?epoch=${epoch}&hotkey=${hotkey}&checkpoint=${checkpoint}`);
      assert.deepEqual(await readVerdict(page), refused(code));
    }
  });

  const skip = !PROOFS && "GANGLION_TEST_PROOFS is not set; `.ci/run explorer` sets it";
  test("each good and tampered file gets the verdict of `ganglion verify`", { skip }, async (t) => {
    await assertVerdicts(t, PROOFS, 75);
    await assertVerdicts(t, join(PROOFS, "leader"), 10);
    await assertVerdicts(t, join(PROOFS, "tracks"), 2);
    await assertVerdicts(t, join(PROOFS, "eight-tracks"), 2);
    await assertVerdicts(t, join(PROOFS, "backward"), 10);
  });

  async function assertVerdicts(t, directory, least) {
    const index = JSON.parse(readFileSync(join(directory, "index.json"), "utf8"));
    assert.ok(index.files.length > least && index.files.some(({ code }) => code === null));
    const page = await openPage(t, node, `/verify?checkpoint=${index.checkpoint}`);
    const input = page.getByLabel("Proof file");
    const [found, expected] = [{}, {}];
    for (const { file, name, code } of index.files) {
      await input.setInputFiles(join(directory, file));
      found[name] = await readVerdict(page, file);
      expected[name] = code === null ? VALID : refused(code);
    }
    assert.deepEqual(found, expected);
  }
});
