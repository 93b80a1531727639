// Whether a registration could take a participant's uid (docs/spec/operations.md, "Registrations").
import type { Leaderboard, MetagraphRow } from "../../api/types.ts";
import { plural } from "../../ui/format.ts";
import { burnUid, hasHeats } from "../leaderboard/contest.ts";
import type { Finding } from "./finding.ts";
import type { Profile } from "./load.ts";

const onCommittee = (row: MetagraphRow) => row.permit && BigInt(row.stake_rao) > 0n;

/** With `[payout]`, incentive stands for pay. With tracks, a paid miner's rank on its track does. */
function merit({ incentive, paid_rao, rank }: MetagraphRow, board?: Leaderboard): bigint {
  const pay = BigInt(board?.payout ? incentive : paid_rao);
  return board?.track && rank && pay > 0n ? 2n ** 64n - BigInt(rank) : pay;
}

/** The order in which candidates are replaced. */
function compare(a: MetagraphRow, b: MetagraphRow, board?: Leaderboard): number {
  return Number(merit(a, board) - merit(b, board)) || a.registered_at - b.registered_at || a.uid - b.uid;
}

/** The uids that the leader rule spares, and how far. */
function spared(board: Leaderboard): (readonly [number | null, Finding])[] {
  const never = {
    title: "None",
    text: `The leader and ${hasHeats(board) ? "undecided entries" : "submissions on trial"} are never replaced.`,
  };
  const last = {
    title: "Low",
    text: `Paid former leaders ${hasHeats(board) ? "" : "and then queued submissions "}are replaced last.`,
  };
  const paid = board.former_leaders.filter(({ share_ppm }) => share_ppm > 0);
  const late = hasHeats(board) ? paid : [...board.queue, ...paid];
  const safe = [
    ...(board.leader ? [board.leader] : []),
    ...(board.competition ? board.challengers : []),
    ...(hasHeats(board) ? board.queue : []),
  ];
  return [...late.map(({ uid }) => [uid, last] as const), ...safe.map(({ uid }) => [uid, never] as const)];
}

export function replacementRisk(
  { row, rows, epoch, registration }: Profile,
  ...boards: Leaderboard[]
): Finding | undefined {
  const [board] = boards;
  if (!registration) return undefined;
  if (onCommittee(row)) return { title: "None", text: "Members of the committee are never replaced." };
  if (row.uid === burnUid(board)) return { title: "None", text: "The burn uid is never replaced." };
  if (!registration.allowed) return { title: "None for now", text: "Registration is closed." };
  if (registration.free > 0)
    return {
      title: "None for now",
      text: `Newcomers first take the ${plural(registration.free, "free uid")}.`,
    };
  if (registration.replaces?.uid === row.uid) {
    return {
      title: "Next to be replaced",
      text: "The subnet is full, and this is the lowest-ranked candidate: the next registration takes its uid.",
      urgent: true,
    };
  }
  const exceptions = new Map(boards.flatMap(spared));
  if (exceptions.has(row.uid)) return exceptions.get(row.uid);
  const immune = (one: MetagraphRow) => one.immune_until > epoch + 1;
  if (immune(row)) {
    return {
      title: "Immune",
      text: `Before epoch ${row.immune_until}, it is replaced only if too few other candidates remain.`,
    };
  }
  const before = rows
    .filter(
      (one) => !onCommittee(one) && !immune(one) && !exceptions.has(one.uid) && one.uid !== burnUid(board),
    )
    .filter((one) => compare(one, row, board) < 0).length;
  return {
    title: before < registration.per_epoch ? "At risk" : "Low",
    text: `The subnet is full, so each registration replaces a low-ranked participant. Of those without immunity, ${before} would go before this one.`,
  };
}
