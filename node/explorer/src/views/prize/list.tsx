// Every prize that validators report, with its state and who says so.
import { useSubnet } from "../../api/hooks.ts";
import type { PrizeEntry } from "../../api/types.ts";
import { Card, Hash, plural, Sentence, Text } from "../../ui/index.ts";
import { CommandLine } from "../join/commands.tsx";
import { nodeCommand } from "../join/text.ts";
import { CheckBadge, StateBadge } from "./parts.tsx";
import { byImportance } from "./prizes.ts";

const PRIZES_SHOWN = 3;

function Prize(prize: PrizeEntry) {
  return (
    <div class="prize">
      <p class="row">
        <StateBadge {...prize} />
        <CheckBadge {...prize} />
      </p>
      <p>
        <Sentence>{prize.summary}</Sentence>
      </p>
      <p class="hint">
        On <Text>{prize.chain_text}</Text>, in <Text>{prize.token_text}</Text>
      </p>
      <p class="hint">
        <Sentence>{prize.source}</Sentence> Contract <Hash value={prize.address} what="prize address" full />
      </p>
    </div>
  );
}

export function PrizesCard({ prizes }: { prizes: PrizeEntry[] }) {
  const command = nodeCommand(useSubnet(), "prize show --rpc URL");
  if (prizes.length === 0) return null;
  const shown = byImportance(prizes).slice(0, PRIZES_SHOWN);
  const hidden = prizes.length - shown.length;
  return (
    <Card title={prizes.length > 1 ? "Sponsored prizes" : "Sponsored prize"}>
      <div class="grid-wide">
        <div class="stack">
          {shown.map((prize) => (
            <Prize key={`${prize.chain_id}:${prize.address}`} {...prize} />
          ))}
          {hidden > 0 && <p class="hint">The command lists {plural(hidden, "more prize")}.</p>}
        </div>
        <div class="prize">
          <CommandLine text={command} what="command to check the prize" />
          <p class="hint">
            Once you have joined, check it yourself, where URL is a node of the chain that you trust. The
            contract is unaudited.
          </p>
        </div>
      </div>
    </Card>
  );
}
