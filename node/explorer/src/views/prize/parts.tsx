// The marks that say how far a prize can be trusted.
import { Badge } from "../../ui/index.ts";
import "./prize.css";
import { stateLabel } from "./prizes.ts";

export function StateBadge({ state }: { state: string }) {
  const { text, tone } = stateLabel(state);
  return <Badge tone={tone}>{text}</Badge>;
}

export function CheckBadge({ checked, state }: { checked: boolean; state: string }) {
  if (!checked) return <Badge tone="warn">Reported, not checked</Badge>;
  // Green beside an empty or ended escrow would read as an offer.
  return <Badge tone={state === "committed" ? "ok" : "neutral"}>Checked on the chain</Badge>;
}
