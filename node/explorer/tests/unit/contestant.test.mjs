import assert from "node:assert/strict";
import { test } from "node:test";

import {
  board,
  challenger,
  estimate,
  lead,
  miner,
  queued,
  ranking,
  SUBNET_ID,
  verdict,
} from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const {
  entryOf,
  folderOf,
  formatTarget,
  linksOf,
  objectMembers,
  privateUntil,
  rivalOf,
  targetNote,
  testCommand,
  unpack,
  withEntryRanks,
  zeroScore,
} = await load(
  "verify/text.ts",
  "views/join/steps.ts",
  "views/leaderboard/contest.ts",
  "views/leaderboard/ranking.ts",
  "views/leaderboard/privacy.ts",
  "views/participant/entry.ts",
  "views/participant/payout-rules.ts",
);

const SUBNET = { subnet: SUBNET_ID, epoch_ms: 30_000 };
const AHEAD = "Ahead by 36 %. Earliest verdict in about 5 minutes (10 epochs).";
const SOON = "Its trial likely begins in about 5 minutes (10 epochs).";

const competition = (fields) =>
  board("submissions", {
    rules: 5,
    leader: lead(1, 11, 10, { until: null }),
    challengers: [challenger(2, 3, 360_000, { hold: 768, ...estimate(AHEAD) })],
    queue: [queued(3, 2, estimate(SOON))],
    decided: [verdict(1, "leading", 40_000), verdict(4, "lost", -250_000), verdict(5, "replaced", 250_000)],
    ...fields,
  });

test("every state of an entry says whether it is better, when it is decided and what comes next", () => {
  const titles = (uid) => Object.values(entryOf(competition(), uid, SUBNET)).map(({ title }) => title);
  assert.deepEqual([1, 2, 3, 4, 5, 6].map(titles), [
    ["Yes: it leads", "It is decided", "Keep the lead"],
    ["Yes, so far", "It is on trial", "Wait for the verdict"],
    ["Not tested yet", "It is number 2 in the queue", "Make sure that validators have it"],
    ["No: it lost", "It is decided", "Submit a better entry"],
    ["No longer", "It is decided", "Submit a better entry"],
    ["It has no entry", "After an entry’s trial", "Enter the competition"],
  ]);
});

test("in a heat, no entry is told of a queue, and a loser is told why and when it may return", () => {
  const cut = { reason: "cut", text: "It was cut in epoch 9.", next: "Its miner may submit again now." };
  const state = competition({
    rules: 6,
    challengers: [challenger(2, 3, 360_000, estimate(AHEAD, "outranked"))],
    decided: [verdict(4, "lost", 10_000, { verdict: cut })],
  });
  const entries = [2, 3, 4].map((uid) => entryOf(state, uid, SUBNET));
  assert.deepEqual(
    entries.map((entry) => Object.values(entry).map(({ title }) => title)),
    [
      ["Yes, but a rival is better", "It is in the running heat", "Wait for the verdict"],
      ["Not tested yet", "It waits for the next heat", "Keep your node running"],
      ["No: it was cut", "It is decided", "Submit a better entry"],
    ],
  );
  assert.doesNotMatch(JSON.stringify(entries), /queue/);
  assert.equal(entries[2].standing.text, cut.text);
  assert.ok(entries[2].next.text.startsWith(cut.next));
});

test("an entry's time is the node's estimate, and never the longest trial", () => {
  const timing = (state, uid) => entryOf(state, uid, SUBNET).timing.text;
  assert.deepEqual([timing(competition(), 2), timing(competition(), 3)], [AHEAD, SOON]);

  const older = competition({ challengers: [challenger(2, 3, 1, { hold: 768 })], queue: [queued(3, 2)] });
  assert.doesNotMatch(JSON.stringify(entryOf(older, 2, SUBNET)), /768/);
  assert.equal(timing(older, 3), "Its trial starts within 8 min (16 epochs).");
});

test("a replaced leader is told when it won, and when its lead ended", () => {
  const texts = (former_leaders) => {
    const { standing, timing } = entryOf(competition({ former_leaders }), 5, SUBNET);
    return [standing.text, timing.text];
  };
  const [standing, timing] = texts([lead(5, 9, 2), lead(5, 4, 3)]);
  assert.equal(standing, "It won its trial, but its lead ended in epoch 11.");
  assert.equal(timing, "It won 11 epochs ago, in epoch 9.");
  assert.equal(texts([])[0], "It won its trial, but its lead has ended.");
});

test("a lead that may be luck is not called better", () => {
  const title = (outlook) => {
    const challengers = [challenger(2, 3, 30_000, estimate("", outlook))];
    return entryOf(competition({ challengers }), 2, SUBNET).standing.title;
  };
  assert.deepEqual(["close", "unknown"].map(title), ["Too close to call", "So far: above the margin"]);
});

test("an exact copy is not too close to call", () => {
  const challengers = [challenger(2, 3, 0, estimate("", "close"))];
  assert.equal(entryOf(competition({ challengers }), 2, SUBNET).standing.title, "Not so far: it is level");
});

test("a score to beat above 1 is shown as 1, and says whether it can be beaten", () => {
  const note = (rules, leader_score_ppm) =>
    targetNote(1_005_000, competition({ rules, score_to_beat: { leader_score_ppm } }));
  assert.equal(formatTarget(1_005_000), "1.0000");
  assert.deepEqual(
    [note(3, 995_000), note(5, 1e6), note(5, 995_000), targetNote(900_000, competition())],
    ["It cannot be beaten", "It cannot be beaten", "This near 1, less is enough", undefined],
  );
});

test("an entry's answers state the margin once", () => {
  for (const uid of [1, 2, 3, 4, 5, 6]) {
    const said = JSON.stringify(entryOf(competition(), uid, SUBNET));
    assert.equal(said.split("more than 2% above the leader").length, 2, said);
  }
});

test("an entry that is run and has no weight is referred to the reports", () => {
  const fault = (uid, consensus) => zeroScore({ result: { uid, consensus } }, competition())?.title;
  assert.deepEqual(
    [fault(2, 0), fault(2, 9), fault(3, 0)],
    ["Find out why it scores 0", undefined, undefined],
  );
});

test("the command to test names only a rival that a newcomer can get", () => {
  const links = (url) => linksOf({ links: [{ name: "The Baseline", url }] });
  const command = (state, found) =>
    / mine(.*) --node /.exec(testCommand(SUBNET, state, "mine", rivalOf(state, found)))[1];
  const hidden = competition({ leader: lead(1, 11, 10, { private: true }) });
  assert.equal(command(competition(), links("https://example.org/b")), " --leader");
  assert.equal(command(hidden, links("https://example.org/b")), " --against baseline");
  assert.equal(command(hidden, links("javascript:alert(1)")), "");
  assert.equal(command(competition({ leader: null }), []), "");
});

test("a contestant's next commands name the node of this subnet, and the track", () => {
  const state = competition({ track: { name: "small", least_score_ppm: 0 } });
  for (const uid of [4, 5, 6]) {
    assert.deepEqual(entryOf(state, uid, SUBNET).next.text.match(/ganglion [^`]+/g), [
      "ganglion dev --once --track=small --submission PATH --leader --node subnet-58b5b65f",
      "ganglion submit --track=small PATH --node subnet-58b5b65f",
    ]);
  }
});

test("a download's folder is named after its content, and stays one word", () => {
  assert.equal(folderOf("package", "3f9a1c07b2d4".padEnd(64, "e")), "package-3f9a1c07b2d4");
  assert.equal(folderOf("leader", "a; b"), "'leader-a; b'");
});

test("an archive is marked as a download before it is unpacked, and its name stays one word", () => {
  assert.equal(
    unpack("a; b.tar", "package"),
    "mkdir package && touch package/.ganglion-download && tar -xf 'a; b.tar' -C package",
  );
});

test("privacy ends at the node's time, with the epoch second", () => {
  const until = (released_in_ms) => privateUntil(120, { released_at: 120, released_in_ms });
  assert.equal(until(545_000), "for about 9 min more (until epoch 120)");
  assert.equal(until(0), "for about 1 s more (until epoch 120)");
  assert.equal(privateUntil(120), "until epoch 120");
});

test("a competition's metagraph has the leaderboard's ranks", () => {
  const metagraph = { rows: [null, 2, 1, 3].map((rank, uid) => ({ uid, rank })) };
  const ranked = ranking([miner(1, 5, { rank: 1 }), miner(3, 4, { rank: 2 }), miner(2, 9)]);
  const ranks = (mode) =>
    withEntryRanks(metagraph, [board(mode, { ranking: ranked })]).rows.map((row) => row.rank);
  assert.deepEqual(ranks("submissions"), [null, 1, null, 2]);
  assert.deepEqual(ranks("live"), [null, 2, 1, 3]);
});

test("an object's members keep their order and their exact numbers", () => {
  const json = String.raw`{ "z": [1, {"a": ","}], "q\"": "a: }", "1": 9007199254740993, "e": {} }`;
  assert.deepEqual(objectMembers(json), [
    ["z", '[1,{"a":","}]'],
    ['q"', '"a: }"'],
    ["1", "9007199254740993"],
    ["e", "{}"],
  ]);
  assert.deepEqual(["{}", '[{"a":1}]', '"{"'].flatMap(objectMembers), []);
});
