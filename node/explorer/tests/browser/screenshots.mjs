// Usage: npm run screenshots -- NODE_URL DIRECTORY. Saves every view in both themes and at both widths.

import { join, resolve } from "node:path";

import { launchChromium } from "./support/chromium.mjs";
import { APPEARANCES, contextOptions, pickSubjects, untilLoaded, VIEWS } from "./support/views.mjs";
import { waitFor } from "./support/wait.mjs";

const [address = "", output] = process.argv.slice(2);
if (!/^https?:\/\//.test(address) || !URL.canParse(address) || !output) {
  console.error("usage: npm run screenshots -- NODE_URL DIRECTORY");
  process.exit(2);
}
const base = address.replace(/\/?$/, "/");
// npm runs scripts in the package's directory.
const directory = resolve(process.env.INIT_CWD ?? ".", output);

async function get(path) {
  const response = await fetch(base + path);
  if (!response.ok) throw new Error(`GET ${base}${path} answered ${response.status}`);
  return response.json();
}

/** Also waits for the parts that load without a notice, such as sparklines. */
async function openComplete(context, url) {
  const page = await context.newPage();
  const pending = new Set();
  page.on("request", (request) => request.resourceType() === "fetch" && pending.add(request));
  for (const event of ["requestfinished", "requestfailed"])
    page.on(event, (request) => pending.delete(request));
  await page.goto(url);
  await untilLoaded(page);
  await waitFor("the node's answers", () => pending.size === 0);
  return page;
}

const subjects = await pickSubjects(get);
const browser = await launchChromium();
try {
  for (const appearance of APPEARANCES) {
    const context = await browser.newContext(contextOptions(appearance));
    for (const view of VIEWS) {
      const path = join(directory, `${view.name}-${appearance.theme}-${appearance.width}.png`);
      const page = await openComplete(context, `${base}#${view.route(subjects)}`);
      await page.screenshot({ path, fullPage: true });
      await page.close();
      console.log(path);
    }
    await context.close();
  }
} finally {
  await browser.close();
}
