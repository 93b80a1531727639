// Numbers, amounts, times and untrusted text as the explorer shows them.
import type { Rao } from "../api/types.ts";

/** The API's fractions run from 0 to this. */
export const FULL = 65_535;
const UNIT_DECIMALS = 9;
const RAO_PER_UNIT = 10n ** BigInt(UNIT_DECIMALS);

const grouped = new Intl.NumberFormat("en-US");
const dateTime = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "medium" });

export const formatCount = (count: number | bigint): string => grouped.format(count);

/** "1 miner", "4,096 miners". */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${formatCount(count)} ${count === 1 ? one : many}`;

const SIGNIFICANT_DIGITS = 3;

/** Rao as units, rounded down as the command line does. A small amount gets more than `decimals`. */
export function formatAmount(rao: Rao | bigint, decimals = 4): string {
  const value = BigInt(rao);
  if (value === 0n) return "0";
  if (value < 0n) return `−${formatAmount(-value, decimals)}`;
  const shown = Math.max(decimals, UNIT_DECIMALS + SIGNIFICANT_DIGITS - String(value).length);
  const whole = formatCount(value / RAO_PER_UNIT);
  const fraction = String(value % RAO_PER_UNIT).padStart(UNIT_DECIMALS, "0");
  return shown === 0 ? whole : `${whole}.${fraction.slice(0, shown)}`;
}

/** Rao as an approximate number of units, for charts. */
export const toUnits = (rao: Rao | bigint): number => Number(rao) / Number(RAO_PER_UNIT);

/** `part / whole`, or 0 if the whole is 0. */
export const ratio = (part: Rao | bigint, whole: Rao | bigint): number =>
  Number(whole) === 0 ? 0 : Number(part) / Number(whole);

export const sumRao = (amounts: readonly (Rao | bigint)[]): bigint =>
  amounts.reduce<bigint>((sum, amount) => sum + BigInt(amount), 0n);

/** A share from 0 to 1 as a percentage. */
export function formatPercent(share: number, decimals = 2): string {
  if (share === 0) return "0%";
  const smallest = 10 ** -decimals;
  if (share > 0 && share * 100 < smallest / 2) return `<${smallest.toFixed(decimals)}%`;
  return `${(share * 100).toFixed(decimals)}%`;
}

/** A fraction from 0 to 65535 as a percentage. */
export const formatFraction = (fraction: number, decimals = 2): string =>
  formatPercent(fraction / FULL, decimals);

const TIME_UNITS = [
  ["d", 86_400, "h", 3_600],
  ["h", 3_600, "min", 60],
  ["min", 60, "s", 1],
] as const;

/** "250 ms", "2.5 s", "3 min 20 s", "2 d 4 h". */
export function formatDuration(ms: number): string {
  if (Math.round(ms) < 1_000) return `${Math.max(0, Math.round(ms))} ms`;
  const seconds = Math.round(ms / 1_000);
  const unit = TIME_UNITS.find(([, size]) => seconds >= size);
  if (!unit) return `${ms < 10_000 ? Number((ms / 1_000).toFixed(1)) : seconds} s`;
  const [name, size, minorName, minorSize] = unit;
  const minor = Math.floor((seconds % size) / minorSize);
  return `${formatCount(Math.floor(seconds / size))} ${name}${minor > 0 ? ` ${minor} ${minorName}` : ""}`;
}

/** How long ago something was, given its age. */
export const formatAge = (ms: number): string =>
  ms < 1_000 ? "just now" : `${formatDuration(Math.floor(ms / 1_000) * 1_000)} ago`;

/** Unix milliseconds in the viewer's time zone. */
export const formatTime = (ms: number): string =>
  Number.isNaN(new Date(ms).getTime()) ? "invalid time" : dateTime.format(ms);

export function formatBytes(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1_024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** The start and end of an address or hash. */
export const shorten = (text: string, keep = 6): string =>
  text.length <= 2 * keep + 1 ? text : `${text.slice(0, keep)}…${text.slice(-keep)}`;

/** Replaces control characters, other than tabs and line ends, and characters that reorder text. */
export const clean = (text: string): string =>
  text.replaceAll("\r\n", "\n").replace(/(?![\t\n])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, "\ufffd");

/** A message from the node as a sentence: cleaned, capitalised and with a full stop. */
export function sentence(text: string): string {
  const cleaned = clean(text).trim();
  return cleaned.charAt(0).toUpperCase() + cleaned.slice(1) + (/[.!?]$/.test(cleaned) ? "" : ".");
}
