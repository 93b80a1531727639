// The committed prize in the front page's banner.
import { nodeNow } from "../../api/client.ts";
import type { PrizeEntry } from "../../api/types.ts";
import { Badge, Sentence, Text } from "../../ui/index.ts";
import { CheckBadge } from "./parts.tsx";
import { periodOf } from "./prizes.ts";

export function HeadlinePrize(prize: PrizeEntry) {
  return (
    <section class="prize prize-headline">
      <h2 class="eyebrow">Prize still to be won</h2>
      <p>
        <strong class="prize-figure">
          <Text>{prize.remaining_text ?? ""}</Text>
        </strong>{" "}
        <span class="muted">
          of <Text>{prize.amount_text}</Text>
        </span>
      </p>
      <p>
        {periodOf(prize, nodeNow())} <Sentence>{prize.state_text}</Sentence>
      </p>
      <p class="row">
        <CheckBadge {...prize} />
        {prize.token_name ? (
          <Badge tone="ok">Verified stablecoin</Badge>
        ) : (
          <Badge tone="warn">Unverified token</Badge>
        )}
      </p>
      <p class="hint">
        On <Text>{prize.chain_text}</Text>, in <Text>{prize.token_text}</Text>
      </p>
    </section>
  );
}
