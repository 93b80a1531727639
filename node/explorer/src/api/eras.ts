// Whether the subnet's rules record eras, which backward proofs need (docs/spec/history.md).
import { get } from "./client.ts";
import { useLoad } from "./resource.ts";
import type { InForce } from "./types.ts";

export async function hasEras(signal: AbortSignal): Promise<boolean> {
  const { parameters } = await get<InForce>("v1/parameters", signal);
  return parameters.some(({ name, value }) => name === "rules" && Number(value) >= 3);
}

/** False until the node has answered. */
export const useHasEras = (): boolean => useLoad("eras", hasEras, { live: false }).data ?? false;
