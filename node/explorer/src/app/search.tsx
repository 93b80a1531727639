import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { BasicsContext, useApi } from "../api/hooks.ts";
import type { Metagraph, OpStatus } from "../api/types.ts";
import { clean, Icon, sentence } from "../ui/index.ts";
import { parseHex } from "./address.ts";
import { lookUp, type Match, type Matches } from "./lookup.ts";
import { navigate } from "./router.ts";

/** The matches for `text`, or undefined while the node is being asked. */
function useMatches(text: string): Matches | undefined {
  const ready = useContext(BasicsContext) !== undefined;
  const id = parseHex(text);
  const metagraph = useApi<Metagraph>(ready && text ? "v1/metagraph" : null);
  const operation = useApi<OpStatus>(ready && id ? `v1/ops/${id}` : null);
  if (!ready) return { matches: [], note: "Search is available once the node has its ledger." };
  if (metagraph.error) return { matches: [], note: `Search failed. ${sentence(metagraph.error.message)}` };
  if (!metagraph.data || operation.loading) return undefined;
  return lookUp(text, { ...metagraph.data, operation: operation.data });
}

/** A reference for the input that the slash key focuses. */
function useSlashFocus() {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const focus = (event: KeyboardEvent) => {
      const typing = event.target instanceof Element && event.target.matches("input, textarea, select");
      if (event.key !== "/" || typing || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      input.current?.focus();
      input.current?.select();
    };
    addEventListener("keydown", focus);
    return () => removeEventListener("keydown", focus);
  }, []);
  return input;
}

interface OptionsProps {
  matches: Match[];
  active: number;
  onChoose: (match: Match) => void;
}

function Options({ matches, active, onChoose }: OptionsProps) {
  return (
    <div id="search-options" role="listbox" aria-label="Matches" hidden={matches.length === 0}>
      {matches.map((match, index) => (
        <div
          id={`search-option-${index}`}
          role="option"
          aria-selected={index === active}
          onClick={() => onChoose(match)}
        >
          <span>{clean(match.title)}</span> <span class="muted">{clean(match.detail)}</span>
        </div>
      ))}
    </div>
  );
}

const IDLE = { text: "", open: false, index: 0, submitted: false };

export function Search() {
  const [state, setState] = useState(IDLE);
  const update = (changes: Partial<typeof IDLE>) => setState((before) => ({ ...before, ...changes }));
  const input = useSlashFocus();
  const query = state.open ? state.text.trim() : "";
  const result = useMatches(query);
  const matches = (query && result?.matches) || [];
  const active = Math.min(state.index, matches.length - 1);

  const choose = ({ link }: Match) => {
    setState(IDLE);
    input.current?.blur();
    navigate(link);
  };
  // Enter may come before the node's answer.
  useLayoutEffect(() => {
    if (!state.submitted || !result) return;
    if (matches[active]) choose(matches[active]);
    else update({ submitted: false });
  });
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Enter" && !event.isComposing) update({ open: true, submitted: true });
    if (event.key === "Escape") update(state.open ? { open: false, submitted: false } : IDLE);
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    const step = event.key === "ArrowDown" ? 1 : matches.length - 1;
    update({ open: true, index: matches.length > 0 ? (active + step) % matches.length : 0 });
  };

  return (
    <div class="search" role="search">
      <Icon name="search" />
      <input
        ref={input}
        role="combobox"
        aria-label="Search"
        aria-autocomplete="list"
        aria-controls="search-options"
        aria-expanded={matches.length > 0}
        aria-activedescendant={active >= 0 ? `search-option-${active}` : undefined}
        aria-keyshortcuts="/"
        placeholder="Uid, address, epoch or operation id"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        enterKeyHint="search"
        value={state.text}
        onInput={(event) => setState({ ...IDLE, text: event.currentTarget.value, open: true })}
        onFocus={() => update({ open: true })}
        onBlur={() => update({ open: false, submitted: false })}
        onKeyDown={onKeyDown}
      />
      <kbd class="hide-phone" aria-hidden="true">
        /
      </kbd>
      <div class="search-results" hidden={!query} onMouseDown={(event) => event.preventDefault()}>
        <p role="status">{query && (result ? result.note : "Searching…")}</p>
        <Options matches={matches} active={active} onChoose={choose} />
      </div>
    </div>
  );
}
