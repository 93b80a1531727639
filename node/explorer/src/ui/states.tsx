// What stands in for data that is not there.
import type { ComponentChildren } from "preact";
import type { ApiError } from "../api/client.ts";
import { useCondition } from "../api/condition.ts";
import { useStatus } from "../api/hooks.ts";
import type { Resource } from "../api/resource.ts";
import { sentence } from "./format.ts";

export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="state">
      <p class="state-title">{title}</p>
      {children && <div>{children}</div>}
    </div>
  );
}

/** Qualifies a statement that the ledger lacks something. */
export function AsOf() {
  const { epoch } = useStatus();
  const isCurrent = ["live", "stalled", "waiting"].includes(useCondition());
  return (
    <p>
      As of epoch {epoch}.{!isCurrent && " This node is not current, so that may have changed."}
    </p>
  );
}

/** `what` completes "Loading …". */
export function Loading({ what }: { what: string }) {
  return (
    <div class="state loading" role="status">
      <span class="spinner" />
      Loading {what}…
    </div>
  );
}

const TITLES: Record<number, string> = {
  403: "Not available on this node",
  404: "Not found",
  410: "Pruned from this node",
};

export function ErrorState({ error, what }: { error: ApiError; what: string }) {
  return (
    <Empty title={TITLES[error.status] ?? `Could not load ${what}`}>
      {sentence(error.message)}{" "}
      {error.transient ? "Retrying automatically." : error.hint && sentence(error.hint)}
    </Empty>
  );
}

interface AsyncProps<T> {
  of: Resource<T>;
  what: string;
  children: (data: T) => ComponentChildren;
}

/** Renders the resource's data, or says why there is none. */
export function Async<T>({ of: { data, error }, what, children }: AsyncProps<T>) {
  if (data !== undefined) return <>{children(data)}</>;
  return error ? <ErrorState error={error} what={what} /> : <Loading what={what} />;
}
