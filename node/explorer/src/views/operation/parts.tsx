// How an operation appears, on its own page and in an epoch's table.
import type { OperationOutcome, Rao, ResultRow } from "../../api/types.ts";
import { href, links } from "../../app/router.ts";
import { Amount, Badge, Hash, sentence, Text } from "../../ui/index.ts";

const NAMES = new Map([
  ["register", "Register by proof of work"],
  ["burn_register", "Register by burn"],
  ["serve", "Publish addresses"],
  ["revise", "Propose a revision"],
  ["revise_tracks", "Propose tracks"],
  ["approve", "Approve a revision"],
  ["set_record", "Set a record"],
  ["submit", "Submit to the competition"],
  ["link", "Link a hotkey"],
  ["unlink", "Revoke a link"],
]);

/** Operations that a hotkey signs although it may have no row in their epoch. */
const BY_HOTKEY = ["register", "set_record", "set_track", "submit", "link", "heartbeat"];

export const operationName = (name: string): string =>
  NAMES.get(name) ?? sentence(name.replaceAll("_", " ")).slice(0, -1);

/** The start of the outcomes of operations that were included but not executed. */
const SKIPPED = /^(waiting for|superseded by)/;

export function Outcome({ outcome }: { outcome: string }) {
  if (outcome === "done") return <Badge tone="ok">Done</Badge>;
  if (outcome === "unknown") return <Badge tone="warn">May have failed</Badge>;
  return (
    <div class="wrap">
      {SKIPPED.test(outcome) ? <Badge tone="warn">Skipped</Badge> : <Badge tone="bad">Failed</Badge>}{" "}
      <Text>{outcome.replace(/^not done: /, "")}</Text>
    </div>
  );
}

/** An amount that did not move is struck out. */
export function Moved({ rao, outcome, unit }: { rao: Rao; outcome: string; unit?: boolean }) {
  const amount = <Amount rao={rao} unit={unit} />;
  return outcome === "done" || outcome === "unknown" ? amount : <s>{amount}</s>;
}

interface SignerProps {
  operation: OperationOutcome;
  /** The result of the operation's epoch. */
  rows: ResultRow[];
  full?: boolean;
}

/** Links a hotkey to its participant, and a coldkey to its account. */
export function Signer({ operation: { operation, signer }, rows, full }: SignerProps) {
  const hotkey = BY_HOTKEY.includes(operation) || rows.some((row) => row.hotkey === signer);
  const link = hotkey ? href(`/uid/${encodeURIComponent(signer)}`) : links.account(signer);
  return <Hash value={signer} what="address" href={link} full={full} copy={full === true} />;
}
