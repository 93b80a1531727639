// Picks the view for the current path and contains its failures.
import type { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";
import { refreshes } from "../api/live.ts";
import { Notice, PageHeader, Text } from "../ui/index.ts";
import { routes } from "./routes.tsx";

function NotFound({ path }: { path: string }) {
  return (
    <>
      <PageHeader title="Page not found">
        The explorer has no page at <Text>{path}</Text>. Search for a uid, address, epoch or operation id, or
        start at the front page.
      </PageHeader>
      <p>
        <a class="button primary" href="#/">
          Go to the front page
        </a>
      </p>
    </>
  );
}

/** Shows a view's exception in its place, and tries the view again when there is new data. */
function Boundary({ children }: { children: ComponentChildren }) {
  const [error, retry] = useErrorBoundary((thrown) => console.error(thrown)) as [unknown, () => void];
  useEffect(() => (error ? refreshes.subscribe(retry) : undefined), [error]);
  if (!error) return <>{children}</>;
  return (
    <>
      <PageHeader title="This page failed">
        The explorer could not display the node's answer. It tries again at the next epoch; other pages still
        work.
      </PageHeader>
      <Notice tone="bad">
        <Text>{error instanceof Error ? error.message : "Unknown error"}</Text>
      </Notice>
    </>
  );
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

export function Page({ path }: { path: string }) {
  const [, section = "", param, ...rest] = path.split("/");
  const View = rest.length === 0 ? routes[`/${section}${param ? "/:" : ""}`] : undefined;
  return (
    <Boundary key={path}>
      {View ? <View param={decode(param ?? "")} /> : <NotFound path={decode(path)} />}
    </Boundary>
  );
}
