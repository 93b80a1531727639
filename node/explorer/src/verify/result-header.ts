/** Reads what `[payout]` adds to the header of a result (docs/spec/proto/state.proto). */

import type { Contender, PayoutOutcome, Standings } from "../api/types.ts";
import { decode, orNull, type Message } from "./protobuf.ts";

function readContender(contender: Message): Contender {
  const [uid, epochs, zigzag] = [contender.uint(1, 16n), contender.uint(2), contender.uint(3, 32n)];
  return { uid: Number(uid), epochs: Number(epochs), lead_ppm: Number((zigzag >> 1n) ^ -(zigzag & 1n)) };
}

function readStandings(standings: Message): Standings {
  return {
    counted: standings.uint(1, 1n) === 1n,
    margin_ppm: Number(standings.uint(2, 32n)),
    hold: Number(standings.uint(3, 16n)),
    leader: standings.message(4, readContender),
    challenger: standings.message(5, readContender),
  };
}

function readExtensions(extensions: Message): PayoutOutcome | null {
  const [burned, standings] = [extensions.uint(1), extensions.message(2, readStandings)];
  // Under rules 3, the roots of the history follow, also without `[payout]`.
  for (const number of [3, 4]) extensions.repeated(number, 1, 36);
  return burned > 0n || standings ? { burned_pay_rao: String(burned), standings } : null;
}

/** Null for a header without these fields, or of an unknown layout, which can still be proven. */
export function decodePayoutOutcome(bytes: Uint8Array): PayoutOutcome | null {
  return orNull(() =>
    decode(bytes, (header) => {
      for (let number = 1; number <= 6; number++) header.uint(number);
      return header.message(7, readExtensions);
    }),
  );
}
