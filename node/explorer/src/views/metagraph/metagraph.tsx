import { useMemo } from "preact/hooks";
import { get } from "../../api/client.ts";
import { useBoard, useBoards, useLoad, useStatus, useSubnet } from "../../api/hooks.ts";
import { withHotkey } from "../../api/links.ts";
import type { Metagraph as Snapshot, MetagraphRow } from "../../api/types.ts";
import { parseAddress } from "../../app/address.ts";
import { parseIndex, setQuery, useChoice, useParam } from "../../app/router.ts";
import {
  Async,
  Card,
  classes,
  Empty,
  EpochLink,
  formatCount,
  Icon,
  NAMES_NOTE,
  namesOf,
  PageHeader,
  Pager,
  Segmented,
  sortRows,
  Table,
  TREND_EPOCHS,
  usePage,
  useSort,
  useTrends,
  type Column,
  type Sort,
} from "../../ui/index.ts";
import { RecordNotice } from "../account/record-notice.tsx";
import { burnNote, isCompetition } from "../leaderboard/contest.ts";
import { CurrentStandings } from "../leaderboard/current.tsx";
import { leaderFirst, withEntryRanks } from "../leaderboard/ranking.ts";
import { BEFORE_FACTOR, hasMarking } from "../marking/status.ts";
import { useSeats } from "../network/seats.tsx";
import { incentiveNote, tracksByUid } from "../tracks/tracks.ts";
import { sortableColumns, trendColumn } from "./columns.tsx";
import "./metagraph.css";

const PAGE_SIZE = 50;
const ROLES = ["all", "miner", "validator"] as const;
const ROLE_LABELS = { all: "All", miner: "Miners", validator: "Validators" };

/** A number finds that uid, and a track its miners; other text finds a part of a key or a name. */
function search(snapshot: Snapshot, text: string): MetagraphRow[] {
  const { rows } = snapshot;
  const uid = parseIndex(text.replace(/^uid\s*/i, ""));
  if (uid !== null) return rows.filter((row) => row.uid === uid);
  const tracks = tracksByUid(snapshot);
  const onTrack = rows.filter((row) => tracks.get(row.uid) === text);
  if (onTrack.length > 0) return onTrack;
  const part = (parseAddress(text) ?? text).toLowerCase();
  const matches = (key: string) => key.toLowerCase().includes(part);
  const byHotkey = new Set(withHotkey(snapshot, matches));
  const names = namesOf(snapshot);
  return rows.filter(
    (row) => byHotkey.has(row) || matches(row.coldkey) || matches(names.get(row.hotkey) ?? ""),
  );
}

const withRole = (rows: MetagraphRow[], role: string) =>
  rows.filter((row) => role === "all" || row.role === role);

interface SortMenuProps {
  columns: Column<MetagraphRow>[];
  sort: Sort;
  onSort: (sort: Sort) => void;
}

/** A phone has no room for most headings, so it sorts through a menu. */
function SortMenu({ columns, sort, onSort }: SortMenuProps) {
  const choose = (key: string) => {
    const column = columns.find((one) => one.key === key);
    onSort({ key, descending: Boolean(column?.numeric && !column.ascending) });
  };
  return (
    <div class="metagraph-sort">
      <select aria-label="Sort by" value={sort.key} onChange={(event) => choose(event.currentTarget.value)}>
        {columns.map(({ key, label }) => (
          <option value={key}>By {label.toLowerCase()}</option>
        ))}
      </select>
      <button
        type="button"
        class="button"
        aria-label="Reverse the order"
        onClick={() => onSort({ ...sort, descending: !sort.descending })}
      >
        <Icon name={sort.descending ? "down" : "up"} />
      </button>
    </div>
  );
}

function Filters({ found }: { found: MetagraphRow[] }) {
  const [text] = useParam("q");
  const [role] = useChoice("role", ROLES);
  const options = ROLES.map((value) => ({
    value,
    label: `${ROLE_LABELS[value]} ${formatCount(withRole(found, value).length)}`,
  }));
  return (
    <>
      <Segmented
        label="Role"
        options={options}
        value={role}
        onChange={(next) => setQuery({ role: next === "all" ? null : next, page: null })}
      />
      <input
        type="search"
        aria-label="Filter by uid, hotkey or coldkey"
        placeholder="Uid or key"
        spellcheck={false}
        value={text}
        onInput={(event) => setQuery({ q: event.currentTarget.value, page: null })}
      />
    </>
  );
}

/** A phone shows one figure per row: the one that the rows are sorted by, or else the payout. */
function forPhone(columns: Column<MetagraphRow>[], sort: Sort): Column<MetagraphRow>[] {
  if (!columns.some(({ key, hide }) => key === sort.key && hide)) return columns;
  return columns.map((column) => {
    if (column.key === sort.key) return { ...column, hide: undefined };
    return column.key === "paid" ? { ...column, hide: "phone" } : column;
  });
}

function Participants({ loaded }: { loaded: Snapshot }) {
  const boards = useBoards();
  const snapshot = useMemo(() => withEntryRanks(loaded, boards), [loaded, boards]);
  const { rows } = snapshot;
  const ownUid = useStatus().uid;
  const [text] = useParam("q");
  const [role] = useChoice("role", ROLES);
  const columns = sortableColumns(snapshot, ownUid, useSeats(), boards.some(isCompetition));
  const [sort, onSort] = useSort(columns, { key: "paid", descending: true });
  const found = useMemo(() => search(snapshot, text.trim()), [snapshot, text]);
  const sorted = useMemo(
    () => sortRows(withRole(found, role), columns, sort),
    [found, role, sort.key, sort.descending],
  );
  const [shown, paging] = usePage(sorted, PAGE_SIZE);
  const history = useTrends(shown);
  const note = incentiveNote(snapshot);
  const turnPage = (page: number) => {
    paging.onPage(page);
    scrollTo(0, 0);
  };
  return (
    <Card class={classes("metagraph", (hasMarking(rows) || snapshot.miner_tracks) && "metagraph-wide")}>
      <div class="metagraph-tools">
        <Filters found={found} />
        <SortMenu columns={columns} sort={sort} onSort={onSort} />
      </div>
      {shown.length === 0 ? (
        <Empty title="No participant matches">
          <a href="#/metagraph">Clear the filters</a> to see all {formatCount(rows.length)}.
        </Empty>
      ) : (
        <Table
          label="Participants"
          columns={[...forPhone(columns, sort), trendColumn(history)]}
          rows={shown}
          rowKey={(row) => row.uid}
          highlight={(row) => row.uid === ownUid}
          sort={sort}
          onSort={onSort}
        />
      )}
      <Pager {...paging} onPage={turnPage} />
      <p class="hint">
        {note
          ? `${note} Dividends are a validator's share of the validators' rewards.`
          : "Incentive is a miner's share of the miners' rewards, and dividends are a validator's share of the validators'."}{" "}
        The trend shows incentive or dividends over the last {TREND_EPOCHS} epochs, each row on its own scale
        from zero. Stake and payouts are in units.{hasMarking(rows) && ` ${BEFORE_FACTOR}`}
        {burnNote(useBoard())}
        {snapshot.names && <span class="hide-phone"> {NAMES_NOTE}</span>}
      </p>
    </Card>
  );
}

export function Metagraph() {
  const { max_uids } = useSubnet();
  const metagraph = useLoad("metagraph", (signal) => get<Snapshot>("v1/metagraph", signal).then(leaderFirst));
  const { data } = metagraph;
  return (
    <>
      <PageHeader title="Metagraph">
        Every participant and what it earned
        {data && (
          <>
            {" in "}
            <EpochLink epoch={data.epoch} />. {formatCount(data.rows.length)} of {formatCount(max_uids)} uids
            are taken
          </>
        )}
        .
      </PageHeader>
      <RecordNotice />
      <CurrentStandings outcome={data} />
      <Async of={metagraph} what="the metagraph">
        {(snapshot) => <Participants loaded={snapshot} />}
      </Async>
    </>
  );
}
