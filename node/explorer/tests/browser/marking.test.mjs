// The subnet is halted first, so that the pages and the API are read at the same epoch.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";

import { audit } from "./support/audit.mjs";
import { assertInert, MARKUP } from "./support/markup.mjs";
import { card, figure, go, openPage, readTable, readVerdict, visit } from "./support/pages.mjs";
import { startMarking } from "./support/subnets.mjs";
import { APPEARANCES } from "./support/views.mjs";

const ONE = 65_535;
const LABELS = { enforced: "applied", exempt: "exempt" };

function assertDecimal(text, fraction) {
  assert.ok(Math.abs(Number(text) - fraction / ONE) <= 0.001, `${text} is not ${fraction} of ${ONE}`);
}

function assertFactor(text, marking) {
  if (!marking) return assert.equal(text, "–");
  const [factor, label] = text.split(" ");
  assertDecimal(factor, marking.factor);
  assert.equal(label, LABELS[marking.status]);
}

const text = (scope, label) => figure(scope, label).textContent();

describe("cross-marking", () => {
  let net, node, epoch, rows, copier, honest;
  const markingOf = (uid) => rows.find((row) => row.uid === Number(uid)).marking;

  before(async () => {
    net = await startMarking();
    node = net.nodes.bootnode;
    const isCaught = (row) =>
      row.hotkey === net.nodes.copier.hotkey && row.dividends > 0 && row.marking?.factor === 0;
    await node.until("the copier's factor 0", "v1/metagraph", (graph) => graph.rows.some(isCaught));
    await net.stopNode(net.nodes.large);
    // A certificate that was under way arrives before the next epoch counts as missed.
    const { missed } = await node.get("v1/status");
    await node.until("a missed epoch", "v1/status", (status) => status.missed > missed);
    ({ epoch, rows } = await node.get("v1/metagraph"));
    [copier, honest] = ["copier", "honest"].map((name) =>
      rows.find(({ hotkey }) => hotkey === net.nodes[name].hotkey),
    );
  });
  after(() => net?.stop());

  test("the metagraph has each factor and its status, and flags a penalty on a phone", async (t) => {
    const page = await openPage(t, node, "/metagraph?sort=factor");
    const shown = await readTable(page, "Participants");
    assert.equal(Number(shown[0].uid), copier.uid);
    for (const { uid, factor } of shown) assertFactor(factor, markingOf(uid));
    await page.getByText("Dividends are Yuma’s values, before the factor").waitFor();
    await page.setViewportSize({ width: 390, height: 900 });
    await go(page, "/metagraph");
    const row = page.getByRole("row").filter({ has: page.getByLabel(`uid ${copier.uid}`, { exact: true }) });
    await row.getByText(/^factor /).waitFor();
  });

  test("a validator's page has its measures, its reason and the history of its factor", async (t) => {
    const page = await openPage(t, node, "/");
    for (const { uid, marking } of rows.filter((row) => row.marking)) {
      await go(page, `/uid/${uid}`);
      const own = card(page, "Cross-marking");
      assertFactor(await own.locator(".factor").textContent(), marking);
      assert.equal(await text(own, "Reason"), marking.reason);
      for (const name of ["Agreement", "Coverage"]) {
        const measure = marking[name.toLowerCase()];
        const picture = own.getByRole("group", { name });
        for (const side of ["author", "marker"]) {
          const [shown, value] = [await text(picture, `As ${side}`), measure[`as_${side}`]];
          if (value === null) assert.equal(shown, "unknown");
          else assertDecimal(shown, value);
        }
        const [, floor, standard] = /Floor (\S+) +Standard (\S+)/.exec(await picture.textContent());
        assertDecimal(floor, measure.floor);
        assertDecimal(standard, measure.standard);
      }
    }

    await go(page, `/uid/${copier.uid}`);
    await card(page, "Cross-marking").getByText("Below the floor").first().waitFor();
    const chart = page.locator(".chart", { has: page.getByRole("img", { name: /^Factor, epochs/ }) });
    await chart.getByText("Show as a table").click();
    const history = await readTable(page, "Factor");
    assertDecimal(history[0].Factor, copier.marking.factor);
    assert.equal(history.at(-1).Factor, "1");
  });

  test("an epoch lists the factors, lowest first, with the reason for a shortfall", async (t) => {
    const page = await openPage(t, node, `/epoch/${epoch}`);
    const factors = await readTable(page, "Factors");
    assert.deepEqual([factors.length, Number(factors[0].uid)], [3, copier.uid]);
    for (const { uid, factor } of [...factors, ...(await readTable(page, "Payouts"))])
      assertFactor(factor, markingOf(uid));
    await card(page, "Cross-marking").getByText("Factors are applied").waitFor();
    await page.getByRole("list", { name: "Reasons" }).getByText(copier.marking.reason).waitFor();

    await go(page, "/epoch/1");
    const first = await readTable(page, "Factors");
    assert.deepEqual(new Set(first.map(({ factor }) => factor)), new Set(["1 warming up"]));
  });

  test("a proof is verified and gives the factor", async (t) => {
    for (const { hotkey, marking } of [copier, honest]) {
      const page = await openPage(t, node, `/verify?epoch=${epoch}&hotkey=${hotkey}`);
      assert.deepEqual(await readVerdict(page), { verdict: "consistent", code: null });
      assertFactor(await figure(page, "Factor").locator(".factor").textContent(), marking);
    }
  });

  test("the parameters are listed, with fractions as decimals", async (t) => {
    const page = await openPage(t, node, "/parameters");
    const shown = await readTable(page, "Cross-marking");
    const value = (field) => shown.find(({ name }) => name.startsWith(`marking.${field}`)).value;
    assert.equal(shown.length, 8);
    assert.deepEqual(["tolerance", "slack", "enforce"].map(value), ["0.01 = 1%", "0.5 = 50%", "true"]);
  });

  test("a published factor is marked as such, and HTML in a reason or status is text", async (t) => {
    const json = await node.get("v1/metagraph");
    const marking = (uid) => json.rows.find((row) => row.uid === uid).marking;
    Object.assign(marking(copier.uid), { status: "observed", reason: MARKUP.name });
    marking(honest.uid).status = MARKUP.version;
    const { context, open } = await visit(t, node);
    await context.route(/\/v1\/metagraph$/, (route) => route.fulfill({ json }));
    const page = await open(`/uid/${copier.uid}`);
    assert.match(await text(card(page, "Cross-marking"), "Factor"), /published only.*changes no payout/);
    assert.equal(await text(page, "Reason"), MARKUP.name);
    await assertInert(page);
    await go(page, "/metagraph");
    await page.getByText(MARKUP.version).waitFor();
    await assertInert(page);
  });

  test("the views are accessible in both themes and at both widths", async (t) => {
    const page = await openPage(t, node, "/");
    for (const route of ["/metagraph", `/uid/${copier.uid}`, `/epoch/${epoch}`]) {
      await go(page, route);
      for (const { theme, width } of APPEARANCES) {
        await page.setViewportSize({ width, height: 900 });
        await page.emulateMedia({ colorScheme: theme });
        await page.locator(`html[data-theme="${theme}"]`).waitFor();
        await audit(page);
      }
    }
  });
});
