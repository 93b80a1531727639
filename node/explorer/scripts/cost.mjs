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

async function open(browser, route) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  const before = threadTimes();
  await openComplete(context, `${base}#${route}`);
  const used = [...threadTimes()].map(([thread, time]) => time - (before.get(thread) ?? 0));
  await context.close();
  return (used.reduce((sum, time) => sum + time, 0) / 1e6).toFixed(0);
}

const subjects = await pickSubjects(get);
const browser = await launchChromium();
try {
  console.log("View | First visit, CPU ms | Second visit\n--- | --- | ---");
  for (const { name, route } of VIEWS) {
    console.log(
      `${name} | ${await open(browser, route(subjects))} | ${await open(browser, route(subjects))}`,
    );
  }
} finally {
  await browser.close();
}
