// Runs `ganglion testnet up` in a temporary directory.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { findProgram } from "./programs.mjs";
import { TIMEOUT_MS, waitFor } from "./wait.mjs";

const LOG_LINES = 6;

/** Renders [header, table] pairs. JSON strings, integers and arrays are valid TOML. */
function toml(tables) {
  const lines = (table) => Object.entries(table).map(([key, value]) => `${key} = ${JSON.stringify(value)}`);
  return tables.flatMap(([header, table]) => [header, ...lines(table)]).join("\n");
}

const hasEnded = (child) => child.exitCode !== null || child.signalCode !== null;

async function end(child) {
  if (hasEnded(child)) return;
  const timer = setTimeout(() => child.kill("SIGKILL"), TIMEOUT_MS);
  child.kill();
  await once(child, "exit");
  clearTimeout(timer);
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
    const args = ["run", "--exit-with-stdin", "--data-dir", this.directory];
    const child = this.net.spawn(args, join(this.directory, "log"), Object.fromEntries(variables));
    await this.untilEpoch(0);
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
  static async start(tables, ready, genesisIn = "2s") {
    const net = new Testnet();
    try {
      await net.#up(tables, genesisIn);
      await ready(net);
      return net;
    } catch (error) {
      const logs = net.#logs();
      await net.stop();
      throw new Error(`${error.message}\n${logs}`, { cause: error });
    }
  }

  get #environment() {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("GANGLION_"));
    return { ...Object.fromEntries(inherited), GANGLION_HOME: this.home };
  }

  async #up(tables, genesisIn) {
    const file = join(this.directory, "testnet.toml");
    writeFileSync(file, toml(tables));
    const args = ["testnet", "up", file, "--dir", this.home, "--genesis-in", genesisIn];
    this.spawn(args, join(this.directory, "log"));
    const state = join(this.home, "testnet.json");
    const records = await this.waitFor("the nodes to start", () => {
      const nodes = existsSync(state) ? JSON.parse(readFileSync(state, "utf8")).nodes : [];
      return nodes.length > 0 && nodes.every((node) => node.pid || node.behaviour.is === "offline") && nodes;
    });
    for (const record of records) this.nodes[record.name] = new Node(this, record);
  }

  #logs() {
    const paths = [this, ...Object.values(this.nodes)].map(({ directory }) => join(directory, "log"));
    const tail = (path) => readFileSync(path, "utf8").split("\n").slice(-LOG_LINES).join("\n");
    return paths
      .filter(existsSync)
      .map((path) => `-- ${path}\n${tail(path)}`)
      .join("\n");
  }

  spawn(args, log, variables = {}) {
    const output = openSync(log, "a");
    const env = { ...this.#environment, ...variables };
    const child = spawn(this.#binary, args, { env, stdio: ["pipe", output, output] });
    closeSync(output);
    this.#children.push(child);
    // Also when the tests are interrupted.
    const kill = () => child.kill();
    process.once("exit", kill);
    child.once("exit", () => process.off("exit", kill));
    return child;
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
