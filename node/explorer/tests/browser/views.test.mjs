import assert from "node:assert/strict";
import { before, describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { digits } from "./support/fixtures.mjs";
import { figure, go, openPage, readTable } from "./support/pages.mjs";
import { APPEARANCES, pickSubjects, VIEWS } from "./support/views.mjs";

describe("views", () => {
  let node, subjects;

  before(async () => {
    const net = await digits();
    node = net.nodes.miner;
    const sender = ["--coldkey", "validator", "--node", node.name];
    const { epoch } = await net.cli("subnet", "revise", "emission=120", "--effective", "900", ...sender);
    subjects = await pickSubjects((path) => node.get(path), epoch);
    subjects.miner = await node.row();
  });

  for (const view of VIEWS) {
    test(`${view.name} opens from its URL and is accessible in both themes and at both widths`, async (t) => {
      const page = await openPage(t, node, view.route(subjects));
      assert.match(await page.getByRole("heading", { level: 1 }).textContent(), view.heading);
      for (const { theme, width } of APPEARANCES) {
        await page.setViewportSize({ width, height: 900 });
        await page.emulateMedia({ colorScheme: theme });
        await page.locator(`html[data-theme="${theme}"]`).waitFor();
        await audit(page);
      }
    });
  }

  test("a pending revision is listed, and its operation is decided", async (t) => {
    const page = await openPage(t, node, "/parameters");
    const [change] = (await node.get("v1/revisions")).revisions[0].changes;
    const [shown] = await readTable(page, "Changes of revision 1");
    assert.deepEqual([shown.from, shown.to], [change.from, change.to]);
    await go(page, `/operation/${subjects.operation}`);
    assert.equal(await figure(page, "Decided in").getByRole("link").textContent(), `epoch ${subjects.epoch}`);
  });

  test("a route that names nothing says so", async (t) => {
    const page = await openPage(t, node, "/", { width: 390 });
    const cases = [
      ["/nowhere", "Page not found"],
      ["/uid/4000", "No participant has uid 4000"],
      ["/epoch/first", "This is not an epoch number"],
      ["/epoch/100000", "This epoch is in the future"],
      ["/account/5Nobody", "This is not a valid address"],
      ["/operation/12", "This is not an operation id"],
      [`/operation/${"0".repeat(64)}`, "This node does not know this operation"],
    ];
    for (const [route, message] of cases) {
      await go(page, route);
      await page.getByRole("main").getByText(message).first().waitFor();
    }
  });
});
