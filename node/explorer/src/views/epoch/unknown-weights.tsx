import type { EpochDetail } from "../../api/types.ts";
import { Notice } from "../../ui/index.ts";
import { unknownWeights } from "./matrix.ts";

/** Renders nothing if the node has all weights that counted, or has pruned them all. */
export function UnknownWeights({ detail }: { detail: EpochDetail }) {
  const uids = detail.items_kept ? unknownWeights(detail) : [];
  if (uids.length === 0) return null;
  return (
    <Notice title={`The weights of uid ${uids.join(", ")} are not shown.`}>
      They counted in this epoch, but are too old for this node to find.
    </Notice>
  );
}
