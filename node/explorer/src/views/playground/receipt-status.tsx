import { Badge, Icon, sentence, Text } from "../../ui/index.ts";
import { verifyExchange, type Exchange } from "../../verify/exchange.ts";
import type { Receipt } from "../../verify/receipt.ts";
import { Refusal } from "../../verify/refusal.ts";
import type { Subnet } from "../../api/types.ts";
import { openInVerify } from "../verify/receipt-files.ts";

export interface CheckedReceipt {
  exchange: Exchange;
  result: Receipt | Refusal;
}

/** Verifies the one receipt of an exchange, which must be for this subnet. */
export function checkReceipt(exchange: Exchange, { task, subnet }: Subnet): CheckedReceipt {
  const [result = new Refusal("malformed", "the response has no receipt")] = verifyExchange(exchange, task);
  const isForeign = !(result instanceof Refusal) && result.subnet !== subnet;
  return {
    exchange,
    result: isForeign ? new Refusal("subnet", "the receipt belongs to another subnet") : result,
  };
}

export function ReceiptStatus({ exchange, result }: CheckedReceipt) {
  const isValid = !(result instanceof Refusal);
  return (
    <div class="play-receipt" data-receipt={isValid ? "valid" : "invalid"}>
      <Badge tone={isValid ? "ok" : "bad"}>
        <Icon name={isValid ? "check" : "cross"} /> {isValid ? "Receipt verified" : "Receipt refused"}
      </Badge>
      {!isValid && <Text>{sentence(result.message)}</Text>}
      <button type="button" class="play-link" onClick={() => openInVerify(exchange)}>
        Open in Verify
      </button>
    </div>
  );
}
