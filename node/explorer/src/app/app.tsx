import { useEffect, useRef } from "preact/hooks";
import { get } from "../api/client.ts";
import { BasicsContext, BoardContext, useLoad, type Basics, type Resource } from "../api/hooks.ts";
import { isJoining, live } from "../api/live.ts";
import { useStore } from "../api/store.ts";
import type { EpochSummary, Leaderboard, NodeInfo, Status, Subnet, TracksReport } from "../api/types.ts";
import { Empty, ErrorState, Hash, Loading, Text } from "../ui/index.ts";
import { boardPath } from "../views/tracks/tracks.ts";
import { Banners } from "./banners.tsx";
import { Header } from "./header.tsx";
import { Page } from "./page.tsx";
import { place } from "./router.ts";

const RECENT_EPOCHS = 12;
/** The node's readiness can change while no epoch is certified. */
const BASICS_INTERVAL_MS = 10_000;

async function loadBasics(signal: AbortSignal): Promise<Basics> {
  const [subnet, node, epochs, board] = await Promise.all([
    get<Subnet>("v1/subnet", signal),
    get<NodeInfo>("v1/node", signal),
    get<EpochSummary[]>(`v1/epochs?limit=${RECENT_EPOCHS}`, signal),
    get<Leaderboard>("v1/competition", signal),
  ]);
  const others = board.tracks?.slice(1).map((name) => get<Leaderboard>(boardPath(name), signal)) ?? [];
  const [report, ...rest] = await Promise.all([
    board.track && get<TracksReport>("v1/tracks", signal),
    ...others,
  ]);
  return { subnet, node, epochs, boards: [board, ...rest], tracks: report?.tracks ?? [] };
}

/** Stands in for every view until the node has told which subnet it serves. */
function Pending({ status, basics }: { status: Status | null; basics: Resource<Basics> }) {
  return (
    <>
      <h1 class="sr-only">Ganglion explorer</h1>
      {basics.error ? (
        <ErrorState error={basics.error} what="the subnet" />
      ) : status && isJoining(status) ? (
        <Empty title="No ledger yet">
          This page appears by itself once the node has verified its snapshot.
        </Empty>
      ) : (
        <Loading what="the subnet" />
      )}
    </>
  );
}

function Footer({ status }: { status: Status }) {
  return (
    <footer class="footer frame">
      <span>
        Served by a Ganglion <Text>{status.version}</Text> node from its own copy of the ledger.
      </span>
      <span>
        Subnet <Hash value={status.subnet} what="subnet id" />
      </span>
      <a href="v1/openapi.json">API description</a>
    </footer>
  );
}

/** Moves the focus and the scroll position to a new page's start, as loading a document would. */
function useMainFocus(path: string) {
  const main = useRef<HTMLElement>(null);
  const shown = useRef(path);
  useEffect(() => {
    if (shown.current === path) return;
    shown.current = path;
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);
  return main;
}

export function App() {
  const { status } = useStore(live);
  const { path, query } = useStore(place);
  const subnetId = status && !isJoining(status) ? status.subnet : null;
  const basics = useLoad(subnetId, loadBasics, { everyMs: BASICS_INTERVAL_MS });
  const boards = basics.data?.boards;
  const board = boards?.find(({ track }) => track?.name === query.get("track")) ?? boards?.[0];
  const main = useMainFocus(path);
  const skip = (event: Event) => {
    event.preventDefault();
    main.current?.focus();
  };
  return (
    <BasicsContext.Provider value={basics.data}>
      <a class="skip button primary" href="#main" onClick={skip}>
        Skip to content
      </a>
      <Header path={path} basics={basics.data} />
      <Banners isOperator={basics.data?.node.access === "full"} />
      <main id="main" class="frame stack" ref={main} tabIndex={-1}>
        <BoardContext.Provider value={board}>
          {basics.data ? <Page key={subnetId} path={path} /> : <Pending status={status} basics={basics} />}
        </BoardContext.Provider>
      </main>
      {status && <Footer status={status} />}
    </BasicsContext.Provider>
  );
}
