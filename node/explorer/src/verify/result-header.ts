/** Reads what `[payout]` and tracks add to the header of a result (docs/spec/proto/state.proto). */

import type { Contender, Outcome, Standings, TrackOutcome } from "../api/types.ts";
import { decode, ensure, orNull, rootBytes, type Message } from "./protobuf.ts";

const TRACK_FIELDS = [5, 6, 7, 8, 9, 10, 11, 12];

function readContender(contender: Message): Contender {
  const [uid, epochs, zigzag] = [contender.uint(1, 16n), contender.uint(2), contender.uint(3, 32n)];
  return { uid: Number(uid), epochs: Number(epochs), lead_ppm: Number((zigzag >> 1n) ^ -(zigzag & 1n)) };
}

function readStandings(standings: Message): Standings {
  const read = {
    counted: standings.uint(1, 1n) === 1n,
    margin_ppm: Number(standings.uint(2, 32n)),
    hold: Number(standings.uint(3, 16n)),
    leader: standings.message(4, readContender),
    challenger: standings.message(5, readContender),
  };
  // Under rules 5, the terms for a sponsor's prize follow.
  standings.message(6, (terms) => {
    terms.skipAfter(0);
  });
  return read;
}

function readTrack(track: Message): TrackOutcome {
  const name = String.fromCharCode(...rootBytes(track.bytes(1, 36))).replace(/\0+$/, "");
  ensure(/^[a-z0-9_.-]+$/.test(name), "the name of a track is invalid");
  return {
    name,
    share_ppm: Number(track.uint(2, 32n)),
    paid_rao: String(track.uint(3)),
    miners: Number(track.uint(4, 16n)),
    standings: track.message(5, readStandings),
  };
}

function readExtensions(extensions: Message): Outcome | null {
  const [burned, standings] = [extensions.uint(1), extensions.message(2, readStandings)];
  // Under rules 3, the roots of the history follow, also without `[payout]`.
  for (const number of [3, 4]) extensions.repeated(number, 1, 36);
  const tracks = TRACK_FIELDS.flatMap((number) => extensions.message(number, readTrack) ?? []);
  const outcome = { burned_pay_rao: String(burned), standings };
  if (tracks.length > 0) return { ...outcome, tracks };
  return burned > 0n || standings ? outcome : null;
}

/** Null for a header without these fields, or of an unknown layout, which can still be proven. */
export function decodePayoutOutcome(bytes: Uint8Array): Outcome | null {
  return orNull(() =>
    decode(bytes, (header) => {
      for (let number = 1; number <= 6; number++) header.uint(number);
      return header.message(7, readExtensions);
    }),
  );
}
