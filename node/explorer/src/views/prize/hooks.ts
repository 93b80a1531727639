import { useOptional } from "../../api/hooks.ts";
import type { PrizeEntry, PrizesReport, PrizePayReport } from "../../api/types.ts";

/** A prize is released, paid and ended by the clock, which goes on between epochs and in a halt. */
const REFRESH = { everyMs: 30_000 };

/** Empty while the prizes load, and if the node does not tell. */
export const usePrizes = (): PrizeEntry[] =>
  useOptional<PrizesReport>("v1/prizes", REFRESH).data?.prizes ?? [];

/** `whose` is `uid=N` or `coldkey=ADDRESS`. */
export const usePrizePay = (whose: string): PrizePayReport["prizes"] =>
  useOptional<PrizePayReport>(`v1/prizes/pay?${whose}`, REFRESH).data?.prizes ?? [];
