// The checks of a proof, each with its figures.
import type { ComponentChildren } from "preact";
import {
  Amount,
  Bar,
  Card,
  formatBytes,
  formatCount,
  formatPercent,
  Hash,
  plural,
  ratio,
  Text,
} from "../../ui/index.ts";
import { equal, toHex } from "../../verify/bytes.ts";
import { formatCheckpoint } from "../../verify/checkpoint.ts";
import type { MerkleTrace } from "../../verify/merkle.ts";
import type { BackwardProof, ForwardProof, Proof } from "../../verify/proof-file.ts";
import type { Proven, Tally } from "../../verify/proven.ts";
import { LEAF_NAMES, Refusal, type LeafName } from "../../verify/refusal.ts";
import type { Basis, Outcome } from "./proof-job.ts";
import { Step } from "./report.tsx";

const ORIGINS = {
  user: "the checkpoint that you supplied",
  node: "this node's cut",
  file: "the file's own checkpoint",
};

interface Check {
  title: string;
  codes: Refusal["code"][];
  leaf?: LeafName;
  /** Checks of one phase alternate link by link, so a failure of one leaves the others incomplete. */
  phase: number;
  describe: (known: Basis & { file: File; proven: Proven | null }) => ComponentChildren;
}

function Quorum({ tallies }: { tallies: Tally[] }) {
  if (tallies.length === 0) return <p>No certificate is needed: the row is in the checkpoint's own epoch.</p>;
  const weakest = tallies.reduce((a, b) => (a.signed * b.total < b.signed * a.total ? a : b));
  const share = ratio(weakest.signed, weakest.total);
  return (
    <>
      <p>
        {tallies.length > 1
          ? `The weakest of ${formatCount(tallies.length)} certificates`
          : "The certificate"}
        , for epoch {String(weakest.epoch)}, has {weakest.signers} of {plural(weakest.members, "validator")}{" "}
        with <Amount rao={weakest.signed} decimals={2} /> of <Amount rao={weakest.total} decimals={2} unit />.
      </p>
      <div class="verify-quorum">
        <Bar share={share} mark={2 / 3} color={2} />
        <span>{formatPercent(share, 1)} signed; more than 2/3 is required</span>
      </div>
    </>
  );
}

function MerklePath({ path }: { path: MerkleTrace }) {
  const nodes = [
    { label: "Hash of the row", digest: path.leaf },
    ...path.steps.map(({ side, sibling }) => ({ label: `Sibling on the ${side}`, digest: sibling })),
    { label: "Root", digest: path.root },
  ];
  return (
    <details>
      <summary>Show the path</summary>
      <ol class="verify-path">
        {nodes.map(({ label, digest }, at) => (
          <li key={at}>
            {label} <Hash value={toHex(digest)} copy={false} />
          </li>
        ))}
      </ol>
    </details>
  );
}

const FIRST_CHECKS: Check[] = [
  {
    title: "File format",
    codes: ["size", "json", "schema", "bounds", "hex", "encoding"],
    phase: 0,
    describe: ({ file }) => (
      <p>{formatBytes(file.size)} of well-formed JSON. Every part is canonically encoded.</p>
    ),
  },
  {
    title: "Checkpoint",
    codes: ["checkpoint", "checkpoint_cut"],
    phase: 1,
    describe: ({ checkpoint, origin }) => (
      <p>
        The first cut hashes to {ORIGINS[origin]}:{" "}
        <Hash value={formatCheckpoint(checkpoint)} what="checkpoint" full />
      </p>
    ),
  },
];

const forwardChecks = ({ start, links, claim, header }: ForwardProof): Check[] => [
  {
    title: "Chain of cuts",
    codes: ["subnet", "epoch", "prev"],
    phase: 2,
    describe: () => (
      <p>
        {plural(links.length, "cut")} after epoch {String(start.epoch)}
        {links.length > 0 && ", each in this subnet and linked to the hash of the one before"}.
      </p>
    ),
  },
  {
    title: "Committees",
    codes: ["committee", "committee_missing"],
    phase: 2,
    describe: () => {
      const count = links.filter((link) => link.committee).length;
      return (
        <p>
          {plural(count, "committee")}
          {count > 0 && ", with the members and stakes that the preceding cut commits to"}.
        </p>
      );
    },
  },
  {
    title: "Stake",
    codes: ["certificate_missing", "certificate_epoch", "certificate_cut", "signer", "quorum"],
    phase: 2,
    describe: ({ proven }) => proven && <Quorum tallies={proven.tallies} />,
  },
  {
    title: "Signatures",
    codes: ["signature"],
    phase: 2,
    describe: () => {
      const count = links.reduce((sum, link) => sum + (link.certificate?.signatures.length ?? 0), 0);
      return (
        <p>
          {plural(count, "strict ed25519 signature")}
          {count > 0 && ". A cut without a certificate is covered by the next signed one"}.
        </p>
      );
    },
  },
  {
    title: "Row",
    codes: ["claim", "row", "hotkey"],
    phase: 3,
    describe: () => <p>The row names the hotkey, and epoch {String(claim.epoch)} is that of the last cut.</p>,
  },
  {
    title: "Merkle path",
    codes: ["merkle"],
    phase: 4,
    describe: ({ proven }) => (
      <>
        <p>
          Leaf {formatCount(claim.merkle.index)} of {formatCount(claim.merkle.count)}, hashed with{" "}
          {plural(claim.merkle.siblings.length, "sibling")}, gives the result root of the last cut.
          {header && " So does the result’s header, which is leaf 0."}
        </p>
        {proven?.paths.claim && <MerklePath path={proven.paths.claim} />}
      </>
    ),
  },
];

function backwardChecks({ leaves }: BackwardProof): Check[] {
  const { era, epoch } = leaves;
  const cutRoot = "the result root of the checkpoint’s cut";
  const steps = {
    header: ["Result header", cutRoot],
    era: ["Era", "the header’s root over all closed eras"],
    epoch: ["Epoch", era ? "the era’s root over its epochs" : "the header’s root over the open era"],
    claim: ["Row", epoch ? "that epoch’s result root" : era ? "the era’s root over its pay" : cutRoot],
  } as const;
  return LEAF_NAMES.flatMap((leaf, at): Check[] => {
    const merkle = leaves[leaf]?.merkle;
    if (!merkle) return [];
    const [title, root] = steps[leaf];
    const describe: Check["describe"] = ({ proven }) => (
      <>
        <p>
          Leaf {formatCount(merkle.index)} of {formatCount(merkle.count)}, hashed with{" "}
          {plural(merkle.siblings.length, "sibling")}, gives {root}.
        </p>
        {proven?.paths[leaf] && <MerklePath path={proven.paths[leaf]} />}
      </>
    );
    // These codes mean that the node proved another row than the requested one.
    const codes: Check["codes"] = leaf === "claim" ? ["subnet", "claim", "hotkey"] : [];
    return [{ title, codes, leaf, phase: FIRST_CHECKS.length + at, describe }];
  });
}

function checksOf(proof: Proof | undefined): Check[] {
  if (!proof) return FIRST_CHECKS;
  return [...FIRST_CHECKS, ...("leaves" in proof ? backwardChecks(proof) : forwardChecks(proof))];
}

function failedCheck(checks: Check[], { code, leaf }: Refusal, basis: Basis | undefined): Check | undefined {
  if (leaf) return checks.find((check) => check.leaf === leaf);
  const isAtCheckpoint = code === "subnet" && basis && !equal(basis.proof.subnet, basis.proof.start.subnet);
  return checks.find(({ codes }) => codes.includes(isAtCheckpoint ? "checkpoint" : code));
}

function Failure({ refusal, basis }: { refusal: Refusal; basis: Basis | undefined }) {
  return (
    <p>
      Code <code>{refusal.code}</code>: <Text>{refusal.message}</Text>.
      {refusal.code === "checkpoint" && basis && (
        <>
          {" "}
          It was compared with {ORIGINS[basis.origin]}:{" "}
          <Hash value={formatCheckpoint(basis.checkpoint)} what="checkpoint" full />
        </>
      )}
    </p>
  );
}

export function ProofSteps({ outcome: { file, basis, result } }: { outcome: Outcome }) {
  const checks = checksOf(basis?.proof);
  const failed = result instanceof Refusal ? failedCheck(checks, result, basis) : undefined;
  const proven = result instanceof Refusal ? null : result;
  return (
    <Card title="What was checked">
      <ol class="verify-steps">
        {checks.map((check) => {
          const passed = proven !== null || check.phase < (failed?.phase ?? 0);
          return (
            <Step
              key={check.title}
              title={check.title}
              state={passed ? "passed" : check === failed ? "failed" : "skipped"}
            >
              {passed && basis && check.describe({ ...basis, file, proven })}
              {check === failed && result instanceof Refusal && <Failure refusal={result} basis={basis} />}
            </Step>
          );
        })}
      </ol>
    </Card>
  );
}
