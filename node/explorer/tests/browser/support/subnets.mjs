// The testnets of the browser tests. Each is ready once its miners are paid or serve calls.

import { rmSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { writeGallery } from "./gallery.mjs";
import { MARKUP } from "./markup.mjs";
import { MODEL } from "./model-server.mjs";
import { Testnet } from "./testnet.mjs";
import { SLOWDOWN } from "./wait.mjs";

const worker = (name) => [process.execPath, fileURLToPath(new URL(name, import.meta.url))];
const ECHO = worker("echo-worker.mjs");
const GALLERY = worker("gallery-worker.mjs");

/** Epochs that leave most of their time to the miners and the scorer, which share the cores with a browser. */
const schedule = (seconds) => [
  ["[testnet]", { epoch_length: `${Math.round(seconds * SLOWDOWN * 1000)}ms` }],
  ["[manifest.phases]", { commit_deadline: 500, weights: 800, least_window: 850 }],
];
const node = (name, role, fields = {}) => ["[[node]]", { name, role, ...fields }];
/** A node that a test starts itself. */
const offline = (name) => node(name, "observer", { behaviour: "offline" });

function untilMinersArePaid(net) {
  const isPaid = (row) => row.role !== "miner" || row.incentive > 0;
  const accept = ({ epoch, rows }) => epoch >= 3 && rows.every(isPaid);
  return Promise.all(
    ["bootnode", "miner"].map((name) => net.nodes[name].until("paid miners", "v1/metagraph", accept)),
  );
}

/** Two validators, of which `validator` has a quorum alone, and two miners of different strength. */
export function startDigits() {
  const tables = [
    ...schedule(4),
    ["[manifest.task]", { batch_size: 8 }],
    node("validator", "validator", { stake: "1234.5" }),
    node("minority", "validator", { stake: "321" }),
    node("miner", "miner", { worker: "digits-knn" }),
    node("weak", "miner", { worker: "digits-centroid" }),
  ];
  return Testnet.start(tables, untilMinersArePaid);
}

/** Cross-marking with factors applied. `large` is exempt, and the subnet halts without it. */
export function startMarking() {
  const tables = [
    ...schedule(4),
    ["[manifest.task]", { batch_size: 16 }],
    ["[marking]", { tolerance: 0.01, slack: 0.5, warm_up: 2, enforce: true }],
    node("large", "validator", { stake: "450" }),
    node("honest", "validator", { stake: "300" }),
    node("copier", "validator", { stake: "250", behaviour: "copier" }),
    node("miner", "miner", { worker: "digits-centroid" }),
    node("weak", "miner", { worker: "digits-majority" }),
  ];
  return Testnet.start(tables, (net) => net.nodes.bootnode.untilEpoch(3));
}

const echoTables = [
  ...schedule(2.5),
  ["[manifest.task]", { type: "echo", scorer: "echo", batch_size: 2 }],
  ["[manifest.hyperparameters]", { commit_reveal_weights_enabled: false }],
  node("validator", "validator", { command: ECHO }),
  node("miner", "miner", { command: ECHO }),
  offline("spare"),
  offline("newcomer"),
];

/** A custom task, served by echo-worker.mjs, under rules 3 with eras of four epochs. */
export function startEcho() {
  const tables = [["", { rules: 3 }], ...echoTables, offline("latecomer"), ["[rewards]", { era_epochs: 4 }]];
  return Testnet.start(tables, untilMinersArePaid);
}

/** The same task, an hour before its first epoch. */
export function startBeforeGenesis() {
  return Testnet.start(echoTables, (net) => net.nodes.miner.untilEpoch(0), 3600);
}

/** The same task with two equal miners, under the leader rule and with a burn. */
export function startLeaderRule() {
  const tables = [
    ...echoTables.filter(([, { behaviour }]) => behaviour !== "offline"),
    node("rival", "miner", { command: ECHO }),
    ["[payout]", { leader: true, hold: 2, burn: 0.25 }],
  ];
  return Testnet.start(tables, (net) => net.nodes.bootnode.untilEpoch(1));
}

/** The same task under the leader rule, with `miner` and `rival` on a track each, and an empty track. */
export function startTracks() {
  const tables = [
    ["", { rules: 4 }],
    ...echoTables.filter(([, { behaviour }]) => behaviour !== "offline"),
    node("rival", "miner", { command: ECHO, track: "small" }),
    ["[manifest.tracks.large]", { share: 0.6 }],
    ["[manifest.tracks.small]", { share: 0.3, least_score: 0.05, "params.note": MARKUP.name }],
    ["[manifest.tracks.empty]", { share: 0.1 }],
    ["[payout]", { leader: true, hold: 2 }],
  ];
  const arePaid = ({ tracks }) => tracks.every(({ uids, paid_rao }) => uids.length === 0 || paid_rao > 0);
  return Testnet.start(tables, (net) => net.nodes.bootnode.until("paid tracks", "v1/tracks", arePaid));
}

/** A custom task with a package and a metric, served by gallery-worker.mjs. */
export async function startGallery() {
  const project = writeGallery();
  const tables = [
    ["", { package: project }],
    ...schedule(2.5),
    ["[manifest.task]", { type: "gallery", scorer: "gallery", batch_size: 2 }],
    ["[records]", { per_uid: 1 }],
    node("validator", "validator", { command: GALLERY }),
    node("miner", "miner", { command: GALLERY }),
    node("weak", "miner", { command: [...GALLERY, "weak"] }),
    offline("spare"),
  ];
  try {
    return await Testnet.start(tables, untilMinersArePaid);
  } finally {
    rmSync(project, { recursive: true });
  }
}

/** The gallery with params that parsing would change. It halts without `validator`. */
export function startRevisable(project) {
  const params = { seed: JSON.rawJSON("9007199254740993"), 9: "nine", 10: "ten", gone: true };
  const tables = [
    ["", { package: project }],
    ...schedule(2.5),
    ["[manifest.task]", { type: "gallery", scorer: "gallery", batch_size: 2 }],
    ["[manifest.task.params]", params],
    node("validator", "validator", { command: GALLERY, stake: "1000" }),
    node("minority", "validator", { command: GALLERY, stake: "100" }),
    node("miner", "miner", { command: GALLERY }),
    node("site", "observer"),
  ];
  return Testnet.start(tables, (net) => net.nodes.site.untilEpoch(1));
}

/** The task "echo" with a prize in an escrow on anvil, whose one referee is `validator`. */
export function startEscrow(port) {
  const tables = [
    ...echoTables.filter(([, { behaviour }]) => behaviour !== "offline"),
    ["[chain]", { block_time: "500ms", port }],
    ["[prize]", { amount: "3600", for: "1h", slice: "20s" }],
  ];
  return Testnet.start(tables, (net) => net.nodes.bootnode.untilEpoch(1));
}

async function answersChat(gateway) {
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ model: MODEL, messages: [{ role: "user", content: "Hello" }] }),
  };
  const response = await fetch(`${gateway.url}v1/chat/completions`, request).catch(() => null);
  await response?.text();
  return response?.ok;
}

/** A chat subnet whose one miner uses the model server at `url`. */
export function startChat(url) {
  const tables = [
    ...schedule(4),
    ["[manifest.task]", { type: "chat", scorer: "chat-quiz", batch_size: 2 }],
    ["[manifest.task.params]", { model: MODEL, context_length: 512, probes: 0 }],
    node("validator", "validator"),
    node("miner", "miner", { url }),
    node("gateway", "observer"),
  ];
  return Testnet.start(tables, async (net) => {
    await net.nodes.gateway.untilEpoch(1);
    await net.waitFor("a chat completion", () => answersChat(net.nodes.gateway));
  });
}
