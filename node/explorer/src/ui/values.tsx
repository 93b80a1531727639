// Single values: text from the network, keys, amounts, shares and times.
import { useEffect, useState } from "preact/hooks";
import { nodeNow } from "../api/client.ts";
import { useClock } from "../api/hooks.ts";
import type { Rao } from "../api/types.ts";
import { links } from "../app/router.ts";
import { clean, formatAge, formatAmount, formatFraction, formatTime, sentence, shorten } from "./format.ts";
import { Icon } from "./icon.tsx";
import { classes } from "./layout.tsx";

/** Text from the network. It cannot reorder, cover or widen what is around it. */
export function Text({ children }: { children: string }) {
  return <bdi class="untrusted">{clean(children)}</bdi>;
}

/** Keeps each flag on one line, together with its placeholder or the node's name. */
export function CommandText({ text }: { text: string }) {
  const parts = text.split(/(?<= )(--node \S+|--[\w-]+(?: [A-Z]+\b)?)/);
  return <code>{parts.map((part, at) => (at % 2 ? <span class="flag">{part}</span> : part))}</code>;
}

/** A message of the node as a sentence. What it puts in backticks is shown as code. */
export function Sentence({ children }: { children: string }) {
  const parts = sentence(children).split(/`([^`]+)`/);
  return (
    <bdi class="untrusted">{parts.map((part, at) => (at % 2 ? <CommandText text={part} /> : part))}</bdi>
  );
}

/** Preformatted text from the network, such as JSON. */
export function Code({ label, children }: { label: string; children: string }) {
  return (
    <pre class="code" role="group" aria-label={label} tabIndex={0}>
      {clean(children)}
    </pre>
  );
}

/** The clipboard API is missing on plain HTTP, where only a selection can be copied. */
function copySelection(text: string): boolean {
  const focused = document.activeElement as HTMLElement | null;
  const field = Object.assign(document.createElement("textarea"), { value: text, className: "offscreen" });
  document.body.append(field);
  field.select();
  const copied = document.execCommand("copy");
  field.remove();
  focused?.focus({ preventScroll: true });
  return copied;
}

async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copySelection(text);
  }
}

/** `what` completes "Copy …". */
export function CopyButton({ text, what }: { text: string; what: string }) {
  const [copied, setCopied] = useState<boolean | null>(null);
  useEffect(() => {
    if (copied === null) return;
    const timer = setTimeout(() => setCopied(null), 1_500);
    return () => clearTimeout(timer);
  }, [copied]);
  const label = copied === null ? `Copy ${what}` : copied ? "Copied" : "Could not copy";
  return (
    <button
      type="button"
      class="copy"
      aria-label={label}
      title={label}
      onClick={() => void copy(text).then(setCopied)}
    >
      <Icon name={copied === null ? "copy" : copied ? "check" : "cross"} />
    </button>
  );
}

interface HashProps {
  value: string;
  /** What it is, for the copy button's label. */
  what?: string;
  /** A link from `links`. */
  href?: string;
  /** Whether to show all of it. */
  full?: boolean;
  copy?: boolean;
}

/** An address, hash or id. */
export function Hash({ value, what = "value", href, full, copy = true }: HashProps) {
  const text = clean(full ? value : shorten(value));
  const Tag = href ? "a" : "span";
  return (
    <span class={classes("hash", full && "hash-full")}>
      <Tag href={href} title={full ? undefined : clean(value)}>
        {text}
      </Tag>
      {copy && <CopyButton text={value} what={what} />}
    </span>
  );
}

export function UidLink({ uid, bare }: { uid: number; bare?: boolean }) {
  return (
    <a class={bare ? "uid" : "nowrap"} href={links.uid(uid)} aria-label={bare ? `uid ${uid}` : undefined}>
      {bare ? uid : `uid ${uid}`}
    </a>
  );
}

export function EpochLink({ epoch, bare }: { epoch: number; bare?: boolean }) {
  return (
    <a
      class={bare ? "uid" : "nowrap"}
      href={links.epoch(epoch)}
      aria-label={bare ? `epoch ${epoch}` : undefined}
    >
      {bare ? epoch : `epoch ${epoch}`}
    </a>
  );
}

/** An amount in units. Its tooltip has the exact value. */
export function Amount({ rao, decimals, unit }: { rao: Rao | bigint; decimals?: number; unit?: boolean }) {
  return (
    <data class="number" value={String(rao)} title={`${formatAmount(rao, 9)} units`}>
      {formatAmount(rao, decimals)}
      {unit && <span class="unit"> units</span>}
    </data>
  );
}

/** A fraction from 0 to 65535 as a percentage. */
export function Percent({ value, decimals }: { value: number; decimals?: number }) {
  return (
    <data class="number" value={value} title={`${value} of 65535`}>
      {formatFraction(value, decimals)}
    </data>
  );
}

/** How long ago a time was, kept current. */
export function Ago({ time }: { time: number }) {
  useClock(1_000);
  return (
    <span class="number" title={formatTime(time)}>
      {formatAge(nodeNow() - time)}
    </span>
  );
}

/** Stands for a value that does not apply. */
export function None() {
  return (
    <span class="muted" role="img" aria-label="none">
      –
    </span>
  );
}
