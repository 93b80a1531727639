// Revisions, operations and payloads of a real subnet, and what its pages say after a restart and in a halt.

import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";

import { inspect } from "./support/audit.mjs";
import { writeGallery } from "./support/gallery.mjs";
import { card, figure, go, notices, openPage, readTable, untilCondition, visit } from "./support/pages.mjs";
import { startRevisable } from "./support/subnets.mjs";
import { waitFor } from "./support/wait.mjs";

const EXPECTED = { expected: /^Failed to load resource/ };

describe("a subnet whose node restarts", () => {
  let project, net, site;
  const as = (name) => ["--coldkey", name, "--node", "site"];

  before(async () => {
    project = writeGallery();
    net = await startRevisable(project);
    site = net.nodes.site;
  });
  after(async () => {
    rmSync(project, { recursive: true });
    await net?.stop();
  });

  async function restart() {
    await net.stopNode(site);
    await net.startNode(site);
    await site.untilEpoch(1);
  }

  test("a revision's card shows the new code, and each param that changes", async (t) => {
    writeFileSync(join(project, "README.md"), "A new version.");
    const edits = ["--param", "seed=9007199254740995", "--unset-param", "gone", "--package", project];
    await net.cli("subnet", "revise", ...edits, ...as("minority"));
    const page = await openPage(t, site, "/parameters", { width: 390 });

    await page.getByText("This revision replaces the task’s code.").waitFor();
    const rows = await readTable(page, "Changes of revision 1");
    const changes = Object.fromEntries(rows.map(({ name, from, to }) => [name, [from, to]]));
    const { current } = await site.get("v1/package");
    assert.equal(changes["ganglion.package.digest"][0], `"${current.digest}"`);
    assert.deepEqual(changes.seed, ["9007199254740993", "9007199254740995"]);
    assert.deepEqual(changes.gone, ["true", "removed"]);
    assert.equal(changes[9], undefined);
    const table = page.getByRole("group", { name: "Changes of revision 1" });
    assert.ok(await table.evaluate((box) => box.scrollWidth <= box.clientWidth), "a value is out of view");

    const inForce = await page.getByRole("group", { name: "Task params in force" }).textContent();
    assert.match(inForce, /"10": "ten",\s+"9": "nine",[^]*"seed": 9007199254740993/);
    await inspect(page, "revision");
  });

  test("the playground shows an answer as it was signed, and a failure as no timeout", async (t) => {
    const { context, open } = await visit(t, site, EXPECTED);
    const page = await open("/playground");
    const answers = card(page, "Answers");
    const input = page.getByRole("textbox", { name: "Input" });
    const ask = page.getByRole("button", { name: "Ask miners" });
    await page.locator(".play-file").first().waitFor();
    await page.getByRole("combobox", { name: "Timeout" }).selectOption("600");
    await site.until("a paid miner", "v1/metagraph", ({ rows }) => rows.some((row) => row.incentive > 0));

    await input.fill('{"text": "123"}');
    await ask.dblclick();
    await answers.getByText('"123"').waitFor();
    await inspect(page, "answer");
    await input.fill('{"refused": true}');
    await answers.getByText("Nothing asked yet").waitFor();
    await ask.click();
    await answers.getByText("more time does not help").waitFor();
    await inspect(page, "failure");

    await context.route("**/v1/tasks", () => {});
    await ask.click();
    await page.getByRole("button", { name: "Cancel" }).click();
    await answers.getByText("You cancelled the call.").waitFor();
  });

  test("an open account lists new transfers, whose outcomes survive a restart", async (t) => {
    const { coldkey } = await net.nodes.miner.row();
    const transfer = (amount, ...flags) =>
      net.cli("transfer", amount, "--to", coldkey, "--yes", ...as("validator"), ...flags);
    const done = await transfer("5");
    const page = await openPage(t, site, `/account/${coldkey}`, EXPECTED);
    assert.equal((await readTable(page, "Operations")).length, 1);

    await assert.rejects(transfer("99999999", "--force"), /insufficient balance/);
    await waitFor("the second transfer", async () => (await readTable(page, "Operations")).length === 2);
    await restart();
    const fresh = await openPage(t, site, `/account/${coldkey}`, EXPECTED);
    const [failed, first] = await readTable(fresh, "Operations");
    assert.match(failed.outcome, /^Failed insufficient balance/);
    assert.equal(first.outcome, "Done");
    await inspect(fresh, "account");

    await go(fresh, `/operation/${done.id}`);
    assert.equal(await figure(fresh, "Amount").textContent(), "5.0000 units");
    assert.equal(await figure(fresh, "Recipient").textContent(), coldkey);
    await inspect(fresh, "transfer");
  });

  test("a halted subnet is never live after a restart, and nothing counts down", async (t) => {
    const isHalt = ({ code, level }) => code === "halted" && level === "problem";
    const { context, open } = await visit(t, site, EXPECTED);
    const page = await open("/parameters");
    await net.stopNode(net.nodes.validator);
    await site.until("the halt", "v1/status", (status) => status.notices.some(isHalt));
    await untilCondition(page, "Stalled");

    const shown = new Set();
    await context.exposeFunction("report", (condition) => shown.add(condition));
    await page.locator("[data-condition]").evaluate((indicator) => {
      const observer = new MutationObserver(() => window.report(indicator.dataset.condition));
      observer.observe(indicator, { attributes: true });
    });
    await net.stopNode(site);
    await untilCondition(page, "Disconnected");
    await net.startNode(site);
    const status = await site.until("contact", "v1/status", ({ current }) => current);
    assert.match(status.notices.find(({ code }) => code === "halted")?.text ?? "", /halted/);
    await notices(page).getByText("The subnet has halted.").waitFor();
    assert.ok(shown.has("stalled") && !shown.has("live"), [...shown].join());

    for (const route of ["/parameters", `/epoch/${status.epoch + 5}`]) {
      await go(page, route);
      assert.doesNotMatch(await page.locator("main section").first().innerText(), /about \d/);
    }
    await inspect(page, "halt");
  });
});
