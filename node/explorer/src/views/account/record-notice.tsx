import { useNode } from "../../api/hooks.ts";
import { Notice } from "../../ui/index.ts";

/** For pages with pay or balances. It shows only in a subnet that follows a chain's registry. */
export function RecordNotice() {
  if (!useNode().registry) return null;
  return (
    <Notice title="These units are only a record.">
      This subnet follows a chain, which holds the stake and pays the rewards. An sr25519 coldkey, the default
      in Bittensor, cannot spend the units credited here.
    </Notice>
  );
}
