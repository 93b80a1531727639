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
import type { Proven, Tally } from "../../verify/proof.ts";
import { Refusal } from "../../verify/refusal.ts";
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
    { label: "Result root", digest: path.root },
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

const CHECKS: Check[] = [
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
  {
    title: "Chain of cuts",
    codes: ["subnet", "epoch", "prev"],
    phase: 2,
    describe: ({ proof: { links, start } }) => (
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
    describe: ({ proof }) => {
      const count = proof.links.filter((link) => link.committee).length;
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
    describe: ({ proof }) => {
      const count = proof.links.reduce((sum, link) => sum + (link.certificate?.signatures.length ?? 0), 0);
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
    describe: ({ proof }) => (
      <p>The row names the hotkey, and epoch {String(proof.claim.epoch)} is that of the last cut.</p>
    ),
  },
  {
    title: "Merkle path",
    codes: ["merkle"],
    phase: 4,
    describe: ({ proof: { claim, header }, proven }) => (
      <>
        <p>
          Leaf {formatCount(claim.merkle.index)} of {formatCount(claim.merkle.count)}, hashed with{" "}
          {plural(claim.merkle.siblings.length, "sibling")}, gives the result root of the last cut.
          {header && " So does the result’s header, which is leaf 0."}
        </p>
        {proven && <MerklePath path={proven.path} />}
      </>
    ),
  },
];

function failedCheck({ code }: Refusal, basis: Basis | undefined): Check | undefined {
  const isAtCheckpoint = code === "subnet" && basis && !equal(basis.proof.subnet, basis.proof.start.subnet);
  return CHECKS.find(({ codes }) => codes.includes(isAtCheckpoint ? "checkpoint" : code));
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
  const failed = result instanceof Refusal ? failedCheck(result, basis) : undefined;
  const proven = result instanceof Refusal ? null : result;
  return (
    <Card title="What was checked">
      <ol class="verify-steps">
        {CHECKS.map((check) => {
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
