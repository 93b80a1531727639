// Runs a testnet in a temporary directory, with the launcher of tests/harness.

import assert from "node:assert/strict";
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

import { findProgram } from "./programs.mjs";
import { TIMEOUT_MS, waitFor } from "./wait.mjs";

const LAUNCHER = ["-m", "tests.harness"];
const REPOSITORY = new URL("../../../../..", import.meta.url);

const hasEnded = (child) => child.exitCode !== null || child.signalCode !== null;

async function end(child) {
  child.stdin.destroy();
  if (!hasEnded(child)) await once(child, "exit");
}

class Node {
  constructor(net, record) {
    this.net = net;
    this.name = record.name;
    this.role = record.role;
    this.hotkey = record.hotkey;
    this.url = `http://127.0.0.1:${record.api_port}/`;
    this.directory = join(net.home, "nodes", record.name);
  }

  async get(path) {
    const response = await fetch(this.url + path, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const text = await response.text();
    assert.equal(response.status, 200, `GET /${path} on ${this.name}: ${text}`);
    return JSON.parse(text);
  }

  /** Waits until the node answers `path` with something that satisfies `accept`, and returns it. */
  until(what, path, accept) {
    return this.net.waitFor(`${what} on ${this.name}`, async () => {
      const body = await this.get(path).catch(() => null);
      return body && accept(body) && body;
    });
  }

  untilEpoch(epoch) {
    return this.until(`epoch ${epoch}`, "v1/status", (status) => status.epoch >= epoch);
  }

  /** Returns the node's row in the metagraph. */
  async row() {
    return (await this.get("v1/metagraph")).rows.find((row) => row.hotkey === this.hotkey);
  }

  /** Runs a node of the behaviour "offline" with settings of its own; returns a function that stops it. */
  async run(settings) {
    const variables = Object.entries(settings).map(([key, value]) => [
      `GANGLION_${key.toUpperCase()}`,
      value,
    ]);
    const { child } = await this.net.launch("node", this.name, JSON.stringify(Object.fromEntries(variables)));
    return () => end(child);
  }
}

export class Testnet {
  #binary = findProgram("GANGLION", ["ganglion"]);
  #children = [];
  directory = mkdtempSync(join(tmpdir(), "ganglion-explorer-"));
  home = join(this.directory, "net");
  /** By name. */
  nodes = {};

  /** Starts a testnet and awaits `ready(net)`. It is stopped if either fails. */
  static async start(tables, ready, genesisInSeconds = 2) {
    const net = new Testnet();
    try {
      const { announced } = await net.launch("up", JSON.stringify(tables), String(genesisInSeconds));
      for (const record of announced) net.nodes[record.name] = new Node(net, record);
      await ready(net);
      return net;
    } catch (error) {
      const logs = execFileSync("python3", [...LAUNCHER, "logs", net.directory], { cwd: REPOSITORY });
      await net.stop();
      throw new Error(`${error.message}\n${logs}`, { cause: error });
    }
  }

  get #environment() {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("GANGLION_"));
    return { ...Object.fromEntries(inherited), GANGLION_HOME: this.home };
  }

  /** Starts a command of the launcher, which cannot outlive this process, and awaits its first line. */
  async launch(command, ...args) {
    const env = { ...process.env, GANGLION_BINARY: this.#binary };
    const options = { cwd: REPOSITORY, env, stdio: ["pipe", "pipe", "inherit"] };
    const child = spawn("python3", [...LAUNCHER, command, this.directory, ...args], options);
    this.#children.push(child);
    for await (const line of createInterface(child.stdout)) return { child, announced: JSON.parse(line) };
    throw new Error(`the launcher's command "${command}" failed`);
  }

  /** Like `waitFor`, but fails at once if the testnet has ended. */
  waitFor(what, probe) {
    return waitFor(what, () => {
      assert.ok(!hasEnded(this.#children[0]), `the testnet ended while waiting for ${what}`);
      return probe();
    });
  }

  /** Runs a `ganglion` command, which must succeed, and returns its JSON output. */
  async cli(...args) {
    const options = { env: this.#environment, timeout: TIMEOUT_MS };
    const { stdout } = await promisify(execFile)(this.#binary, [...args, "--json"], options);
    return JSON.parse(stdout);
  }

  stopNode(node) {
    return this.cli("testnet", "stop", node.name, "--dir", this.home);
  }

  startNode(node) {
    return this.cli("testnet", "start", node.name, "--dir", this.home);
  }

  async stop() {
    await Promise.all(this.#children.map(end));
    rmSync(this.directory, { recursive: true, force: true });
  }
}
