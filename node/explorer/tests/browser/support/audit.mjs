import assert from "node:assert/strict";
import { join } from "node:path";

import axe from "axe-core";

import { assertInert } from "./markup.mjs";

const SCREENSHOTS = process.env.EXPLORER_SCREENSHOTS;

/** Runs in the page. */
async function findViolations() {
  const { violations } = await window.axe.run({ resultTypes: ["violations"] });
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ target, failureSummary }) => `${id} at ${target.join(" ")}: ${failureSummary}`),
  );
}

/** Asserts that a page passes axe's rules, best practices included, and does not scroll sideways. */
export async function audit(page) {
  if (await page.evaluate(() => !window.axe)) await page.evaluate(axe.source);
  const problems = await page.evaluate(findViolations);
  const excess = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  if (excess > 0) problems.push(`the page is ${excess} px wider than the window`);
  assert.deepEqual(problems, [], `${page.url()}\n${problems.join("\n")}`);
}

/** Audits a page at the widths of a phone and a desktop. */
export async function inspect(page, name) {
  await assertInert(page);
  for (const width of [390, 1360]) {
    await page.setViewportSize({ width, height: 1100 });
    await audit(page);
    if (SCREENSHOTS)
      await page.screenshot({ path: join(SCREENSHOTS, `${name}-${width}.png`), fullPage: true });
  }
}
