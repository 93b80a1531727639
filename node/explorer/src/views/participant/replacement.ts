// Whether a registration could take a participant's uid (docs/spec/operations.md, "Registrations").
import type { MetagraphRow } from "../../api/types.ts";
import { plural } from "../../ui/format.ts";
import type { Finding } from "./finding.ts";
import type { Profile } from "./load.ts";

const onCommittee = (row: MetagraphRow) => row.permit && BigInt(row.stake_rao) > 0n;

/** The order in which candidates are replaced. */
const compare = (a: MetagraphRow, b: MetagraphRow) =>
  Number(BigInt(a.paid_rao) - BigInt(b.paid_rao)) || a.registered_at - b.registered_at || a.uid - b.uid;

export function replacementRisk({ row, rows, epoch, registration }: Profile): Finding | undefined {
  if (!registration) return undefined;
  if (onCommittee(row)) return { title: "None", text: "Members of the committee are never replaced." };
  if (!registration.allowed) return { title: "None for now", text: "Registration is closed." };
  if (registration.free > 0)
    return {
      title: "None for now",
      text: `Newcomers first take the ${plural(registration.free, "free uid")}.`,
    };
  if (registration.replaces?.uid === row.uid) {
    return {
      title: "Next to be replaced",
      text: "The subnet is full, and this is the lowest-paid candidate: the next registration takes its uid.",
      urgent: true,
    };
  }
  const immune = (one: MetagraphRow) => one.immune_until > epoch + 1;
  if (immune(row)) {
    return {
      title: "Immune",
      text: `Before epoch ${row.immune_until}, it is replaced only if too few other candidates remain.`,
    };
  }
  const before = rows.filter((one) => !onCommittee(one) && !immune(one) && compare(one, row) < 0).length;
  return {
    title: before < registration.per_epoch ? "At risk" : "Low",
    text: `The subnet is full, so each registration replaces a low-paid participant. Of those without immunity, ${before} would go before this one.`,
  };
}
