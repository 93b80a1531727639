import { existsSync, readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { extname, join } from "node:path";

import { listen } from "./servers.mjs";

/** A built bundle to test in place of the one in the binary. */
export const BUNDLE = process.env.EXPLORER_BUNDLE;

const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };

/** Returns the file of BUNDLE that replaces `path`, if any. */
function replacement(path) {
  if (!BUNDLE || !/^\/(assets\/[\w-]+\.\w+)?$/.test(path)) return null;
  const file = join(BUNDLE, path === "/" ? "index.html" : path);
  return existsSync(file) ? file : null;
}

function relay(answer, response, file) {
  if (file) {
    // The node's policy still applies.
    const policy = answer.headers["content-security-policy"];
    answer.resume();
    if (policy) response.setHeader("content-security-policy", policy);
    response.writeHead(200, { "content-type": TYPES[extname(file)] }).end(readFileSync(file));
  } else {
    response.writeHead(answer.statusCode, answer.headers).flushHeaders();
    answer.on("error", () => response.destroy()).pipe(response);
  }
}

/**
 * Starts a reverse proxy that serves `target` under `prefix` and nothing else. Like a typical
 * one, it removes the prefix, passes the Host header on, and answers 502 if the target is down.
 */
export function startProxy(target, prefix = "/") {
  const { hostname, port } = new URL(target);
  return listen((request, response) => {
    if (!request.url.startsWith(prefix)) return response.writeHead(404).end();
    const path = request.url.slice(prefix.length - 1);
    const { method, headers } = request;
    const forwarded = httpRequest({ hostname, port, path, method, headers, agent: false });
    forwarded.on("response", (answer) => relay(answer, response, replacement(path)));
    forwarded.on("error", () => (response.headersSent ? response.destroy() : response.writeHead(502).end()));
    response.on("close", () => forwarded.destroy());
    request.pipe(forwarded);
  });
}
