// Display names. Anyone can choose any name, so one is shown only beside its hotkey.
import { useMemo } from "preact/hooks";
import { useApi } from "../api/hooks.ts";
import type { Metagraph } from "../api/types.ts";
import { clean } from "./format.ts";
import { Hash } from "./values.tsx";

export const NAMES_NOTE = "Names in quotes are self-declared: only the hotkey identifies a participant.";

type Names = ReadonlyMap<string, string>;

/** The names by hotkey. The node omits `names` if there are none. */
export function namesOf(metagraph: Metagraph | undefined): Names {
  const byUid = new Map(metagraph?.names?.map(({ uid, name }) => [uid, name]));
  const named = metagraph?.rows.filter(({ uid }) => byUid.has(uid)) ?? [];
  return new Map(named.map(({ uid, hotkey }) => [hotkey, byUid.get(uid) ?? ""]));
}

/** For a view that does not load the metagraph itself. */
export function useNames(): Names {
  const { data } = useApi<Metagraph>("v1/metagraph", { live: false });
  return useMemo(() => namesOf(data), [data]);
}

interface NamedProps {
  hotkey: string;
  name: string | null | undefined;
  /** What the copy button copies; there is none without this. */
  what?: string;
}

/** A hotkey, with its name if it has one. */
export function Named({ hotkey, name, what }: NamedProps) {
  const key = <Hash value={hotkey} what={what} copy={what !== undefined} />;
  if (!name) return key;
  return (
    <span class="named">
      {key}{" "}
      <span class="name" title={`Self-declared name: ${clean(name)}`}>
        “<bdi>{clean(name)}</bdi>”
      </span>
    </span>
  );
}
