// Routing by the URL's fragment, so that the explorer works under any path: `#/uid/7?range=100`.
import { Store, useStore } from "../api/store.ts";

export interface Place {
  /** Such as `/uid/7`. */
  path: string;
  query: URLSearchParams;
}

type Query = Record<string, string | number | null | undefined>;

function current(): Place {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  return {
    path: `/${path.split("/").filter(Boolean).join("/")}`,
    query: new URLSearchParams(query.join("?")),
  };
}

export const place = new Store(current());
addEventListener("hashchange", () => place.set(current()));

/** The link to a path. Null and empty values are left out of the query. */
export function href(path: string, query: Query = {}): string {
  const entries = Object.entries(query).filter(([, value]) => value != null && value !== "");
  const search = new URLSearchParams(entries.map(([name, value]) => [name, String(value)])).toString();
  return `#${path}${search && `?${search}`}`;
}

export const links = {
  uid: (uid: number) => `#/uid/${encodeURIComponent(uid)}`,
  epoch: (epoch: number | "latest") => `#/epoch/${encodeURIComponent(epoch)}`,
  account: (coldkey: string) => `#/account/${encodeURIComponent(coldkey)}`,
  operation: (id: string) => `#/operation/${encodeURIComponent(id)}`,
  verify: (epoch: number, hotkey: string) => href("/verify", { epoch, hotkey }),
};

export function navigate(link: string): void {
  location.hash = link;
}

/** Changes the query without adding to the history. Null removes a name. */
export function setQuery(changes: Query): void {
  const { path, query } = place.value;
  history.replaceState(null, "", href(path, { ...Object.fromEntries(query), ...changes }));
  place.set(current());
}

export const useQuery = (): URLSearchParams => useStore(place).query;

/** One value of the query and its setter. The fallback is left out of the URL. */
export function useParam(name: string, fallback = ""): [string, (value: string) => void] {
  const value = useQuery().get(name) ?? fallback;
  return [value, (next) => setQuery({ [name]: next === fallback ? null : next })];
}

/** A value of the query that must be one of `choices`; the first is the default. */
export function useChoice<T extends string>(
  name: string,
  choices: readonly [T, ...T[]],
): [T, (value: T) => void] {
  const [value, set] = useParam(name, choices[0]);
  return [choices.find((choice) => choice === value) ?? choices[0], set];
}

/** A whole number without a sign, or null. */
export function parseIndex(text: string | null | undefined): number | null {
  return /^\d{1,15}$/.test(text ?? "") ? Number(text) : null;
}

export interface ViewProps {
  /** The path's second segment, decoded but not validated. */
  param: string;
}
