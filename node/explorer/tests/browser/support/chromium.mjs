import { chromium } from "playwright-core";

import { findProgram } from "./programs.mjs";
import { TIMEOUT_MS } from "./wait.mjs";

const FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--no-first-run",
];

export function launchChromium(flags = []) {
  const executablePath = findProgram("CHROMIUM", ["chromium", "chromium-browser", "google-chrome"]);
  return chromium.launch({ executablePath, args: [...FLAGS, ...flags], timeout: TIMEOUT_MS });
}
