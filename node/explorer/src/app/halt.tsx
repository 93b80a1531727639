// The validators whose absence keeps the subnet from certifying epochs.
import type { MissingValidator } from "../api/types.ts";
import { Amount, formatCount, Named, NAMES_NOTE, UidLink, useNames } from "../ui/index.ts";

const SHOWN = 8;

export function MissingValidators({ missing }: { missing: MissingValidator[] }) {
  const names = useNames();
  const shown = missing.slice(0, SHOWN);
  return (
    <>
      <ul class="missing" aria-label="Missing validators">
        {shown.map(({ uid, hotkey, stake_rao }) => (
          <li key={hotkey}>
            Missing: <UidLink uid={uid} /> <Named hotkey={hotkey} name={names.get(hotkey)} /> with{" "}
            <Amount rao={stake_rao} decimals={2} unit />
          </li>
        ))}
        {missing.length > SHOWN && <li>and {formatCount(missing.length - SHOWN)} with less stake</li>}
      </ul>
      {shown.some(({ hotkey }) => names.has(hotkey)) && <p class="hint">{NAMES_NOTE}</p>}
    </>
  );
}
