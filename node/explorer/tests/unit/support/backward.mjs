// Small backward proofs, written from the specification and independent of the code under test.

import { bigEndian, digest, HOTKEY, join, message, SUBNET, tagged } from "./wire.mjs";

export const COLDKEY = Buffer.alloc(32, 3);
export const AMOUNT = 2n ** 60n + 1n;
/** The leaves of each kind of proof, from the cut down. */
export const KINDS = {
  closed: ["header", "era", "epoch", "claim"],
  open: ["header", "epoch", "claim"],
  own: ["header", "claim"],
  pay: ["header", "era", "claim"],
};
const OTHER = Buffer.alloc(32, 9);

/** Places a row in a tree of three leaves. */
function tree(row, index) {
  const [a, b, c] = [0, 1, 2].map((at) => digest([0], at === index ? row : [at]));
  const siblings = [[b, c], [a, c], [digest([1], a, b)]][index];
  const merkle = join(message({ 1: index, 2: 3 }), ...siblings.map((sibling) => message({ 3: sibling })));
  const root = digest([2], bigEndian(3), digest([1], digest([1], a, b), c));
  return { root, leaf: { row: row.toString("hex"), merkle: merkle.toString("hex") } };
}

/**
 * A proof with a checkpoint of epoch 11. Its cut commits to the changes: `rows` has fields to set, or
 * whole rows, by leaf name or for the header's `extensions`, and `indexes` moves leaves.
 */
export function makeBackward(kind, rows = {}, indexes = {}) {
  const file = { schema: "ganglion/proof/2", subnet: SUBNET.toString("hex") };
  const encode = (name, fields) =>
    Buffer.isBuffer(rows[name]) ? rows[name] : message({ ...fields, ...rows[name] });
  function add(name, index, fields) {
    const { root, leaf } = tree(encode(name, fields), indexes[name] ?? index);
    file[name] = leaf;
    return root;
  }
  const payout = { 1: 7, 2: HOTKEY, 3: COLDKEY, 4: AMOUNT };
  const asRoot = (root = OTHER) =>
    Buffer.from([...root].flatMap((byte, at) => (at % 8 ? byte : [at + 9, byte])));
  const header = (roots = {}) => ({
    1: 11,
    7: encode("extensions", { 1: 5, 3: asRoot(roots[3]), 4: asRoot(roots[4]) }),
  });
  const era = (roots) => add("era", 0, { 1: 1, 2: 4, 5: OTHER, 6: OTHER, 7: OTHER, 8: 100, ...roots });
  const epoch = (number, index) =>
    add("epoch", index, { 1: number, 2: 1_000, 3: OTHER, 4: add("claim", 1, payout) });
  const pay = () => add("claim", 0, { 1: COLDKEY, 2: AMOUNT, 4: 6, 5: 2n ** 50n });
  function own() {
    const both = [encode("header", header()), encode("claim", payout)];
    const hashes = both.map((row) => digest([0], row));
    for (const [at, name] of KINDS.own.entries()) {
      const merkle = message({ 1: at, 2: 2, 3: hashes[1 - at] });
      file[name] = { row: both[at].toString("hex"), merkle: merkle.toString("hex") };
    }
    return digest([2], bigEndian(2), digest([1], ...hashes));
  }
  const root = {
    closed: () => add("header", 0, header({ 3: era({ 6: epoch(3, 2) }) })),
    open: () => add("header", 0, header({ 4: epoch(9, 0) })),
    pay: () => add("header", 0, header({ 3: era({ 7: pay() }) })),
    own,
  }[kind]();
  const cut = message({ 1: SUBNET, 2: 11, 3: OTHER, 6: 2_000, 7: OTHER, 8: root, 9: OTHER, 10: OTHER });
  const id = tagged("ganglion/cut", cut).toString("hex");
  return { ...file, checkpoint: { epoch: 11, cut_id: id, cut: cut.toString("hex") } };
}
