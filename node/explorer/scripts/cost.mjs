// Usage: npm run cost -- NODE_URL PID. Prints the CPU time that opening each view costs an idle node (Linux).

import { readdirSync, readFileSync } from "node:fs";

import { launchChromium } from "../tests/browser/support/chromium.mjs";
import { openComplete, pickSubjects, VIEWS } from "../tests/browser/support/views.mjs";

const [address = "", pid = ""] = process.argv.slice(2);
if (!URL.canParse(address) || !/^\d+$/.test(pid)) {
  console.error("usage: npm run cost -- NODE_URL PID");
  process.exit(2);
}
const base = address.replace(/\/?$/, "/");
const get = async (path) => (await fetch(base + path)).json();

/** Nanoseconds of CPU time by thread. A thread that ends between two readings was idle for seconds. */
function threadTimes() {
  const times = new Map();
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      times.set(thread, parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8")));
    } catch (error) {
      if (error.code !== "ENOENT" && error.code !== "ESRCH") throw error;
    }
  }
  return times;
}

async function cpuMs(action) {
  const before = threadTimes();
  await action();
  const used = [...threadTimes()].map(([thread, time]) => time - (before.get(thread) ?? 0));
  return (used.reduce((sum, time) => sum + time, 0) / 1e6).toFixed(0);
}

const open = (context, url) => cpuMs(() => openComplete(context, url));

/** Switches an open participant's charts to their longest range, which reads from many files. */
async function showAllEpochs(context, url) {
  const page = await openComplete(context, url);
  const all = page.getByRole("group", { name: "Range" }).getByRole("button", { name: "All" });
  return cpuMs(() => Promise.all([page.waitForResponse(/\/history\?/), all.click()]));
}

async function visit(browser, measure, route) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  const cost = await measure(context, `${base}#${route}`);
  await context.close();
  return cost;
}

const participants = VIEWS.filter(({ name }) => name === "miner" || name === "validator");
const cases = [
  ...VIEWS.map((view) => ({ ...view, measure: open })),
  ...participants.map((view) => ({ ...view, name: `${view.name}, switch to All`, measure: showAllEpochs })),
];
const subjects = await pickSubjects(get);
const browser = await launchChromium();
try {
  console.log("View | First visit, CPU ms | Second visit\n--- | --- | ---");
  for (const { name, route, measure } of cases) {
    const once = () => visit(browser, measure, route(subjects));
    console.log(`${name} | ${await once()} | ${await once()}`);
  }
} finally {
  await browser.close();
}
