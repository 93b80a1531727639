// What a miner has received of the sponsors' prizes, and what its pay waits for.
import type { PrizePay } from "../../api/types.ts";
import { Card, Fact, Facts, Sentence, Text } from "../../ui/index.ts";
import { CheckBadge, StateBadge } from "./parts.tsx";
import { usePrizePay } from "./hooks.ts";

function Pay(pay: PrizePay) {
  return (
    <div class="prize-pay">
      <div class="prize">
        <p class="row">
          <StateBadge {...pay} />
          <CheckBadge {...pay} />
        </p>
        <p>
          A prize of <Text>{pay.title}</Text>
        </p>
        <p class="hint">
          In <Text>{pay.token_text}</Text>
        </p>
      </div>
      <Facts>
        {pay.lines.map(({ label, text }) => (
          <Fact key={label} label={label}>
            <Sentence>{text}</Sentence>
          </Fact>
        ))}
      </Facts>
    </div>
  );
}

/** Renders nothing in a subnet without a prize. `whose` is `uid=N` or `coldkey=ADDRESS`. */
export function PrizePayCard({ whose }: { whose: string }) {
  const prizes = usePrizePay(whose);
  if (prizes.length === 0) return null;
  return (
    <Card title="Prize money" hint="From a sponsor, apart from the rewards in the subnet’s units">
      {prizes.map((pay) => (
        <Pay key={`${pay.chain_id}:${pay.address}`} {...pay} />
      ))}
    </Card>
  );
}
