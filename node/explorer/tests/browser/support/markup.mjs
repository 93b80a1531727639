import assert from "node:assert/strict";

/** Text that would add an element with the id "injected", and run a script, if it were parsed as HTML. */
export const MARKUP = {
  name: '<img id="injected" src="x" onerror="window.ran=1">',
  version: '<b id="injected">1</b>',
  output: "</pre><script id=injected>window.ran=1</script><a href=javascript:1>link</a>",
  error: '<svg id="injected" onload="window.ran=1"></svg>',
};

export async function assertInert(page) {
  assert.equal(await page.locator('#injected, a[href^="javascript:"]').count(), 0);
  assert.equal(await page.evaluate(() => window.ran), undefined);
}
