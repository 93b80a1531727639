import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { parseIndex, setQuery, useQuery } from "../app/router.ts";
import { formatCount } from "./format.ts";
import { Icon } from "./icon.tsx";
import { classes } from "./layout.tsx";

export interface Column<Row> {
  key: string;
  label: string;
  render: (row: Row) => ComponentChildren;
  /** Aligns the column to the right. */
  numeric?: boolean;
  /** The heading's tooltip. */
  help?: string;
  /** Hides the column up to this screen size. */
  hide?: "phone" | "tablet";
  /** Makes the column sortable. Rows with null come last in both directions. */
  sortBy?: (row: Row) => number | bigint | string | null;
  /** Whether the first click sorts upwards; by default, numeric columns start downwards. */
  ascending?: boolean;
}

export interface Sort {
  key: string;
  descending: boolean;
}

export function sortRows<Row>(rows: readonly Row[], columns: readonly Column<Row>[], sort: Sort): Row[] {
  const sortBy = columns.find(({ key }) => key === sort.key)?.sortBy;
  if (!sortBy) return [...rows];
  const direction = sort.descending ? -1 : 1;
  return rows
    .map((row) => ({ row, value: sortBy(row) }))
    .sort(({ value: a }, { value: b }) => {
      if (a === null || b === null) return Number(a === null) - Number(b === null);
      return a < b ? -direction : a > b ? direction : 0;
    })
    .map(({ row }) => row);
}

/** The order in the URL, as `sort=stake` or `sort=-stake`. Changing it returns to the first page. */
export function useSort<Row>(columns: readonly Column<Row>[], fallback: Sort): [Sort, (sort: Sort) => void] {
  const text = useQuery().get("sort") ?? "";
  const sort = { key: text.replace(/^-/, ""), descending: text.startsWith("-") };
  const known = columns.some(({ key, sortBy }) => key === sort.key && sortBy);
  return [
    known ? sort : fallback,
    (next) => setQuery({ sort: `${next.descending ? "-" : ""}${next.key}`, page: null }),
  ];
}

const cellClass = <Row,>({ numeric, hide }: Column<Row>) =>
  classes(numeric && "numeric", hide && `hide-${hide}`) || undefined;

interface Sorting {
  sort?: Sort;
  onSort?: (sort: Sort) => void;
}

function Heading<Row>({ column, sort, onSort }: Sorting & { column: Column<Row> }) {
  const { key, label, help, sortBy } = column;
  const active = sort?.key === key ? sort : undefined;
  const descending = active ? !active.descending : !(column.ascending ?? !column.numeric);
  const order = active && (active.descending ? "descending" : "ascending");
  return (
    <th scope="col" class={cellClass(column)} data-heading={key} title={help} aria-sort={order}>
      {sortBy && onSort ? (
        <button type="button" onClick={() => onSort({ key, descending })}>
          {label}
          {active && <Icon name={active.descending ? "down" : "up"} />}
        </button>
      ) : (
        label
      )}
    </th>
  );
}

interface TableProps<Row> extends Sorting {
  /** The table's accessible name. */
  label: string;
  columns: readonly Column<Row>[];
  /** Already sorted and paged. */
  rows: readonly Row[];
  rowKey: (row: Row, index: number) => string | number;
  highlight?: (row: Row) => boolean;
}

/** Moving a row to its new position takes the focus from its links; this gives it back. */
function useKeptFocus() {
  const box = useRef<HTMLDivElement>(null);
  const focused = document.activeElement;
  useLayoutEffect(() => {
    const lost = document.activeElement === document.body && box.current?.contains(focused);
    if (lost && focused instanceof HTMLElement) focused.focus({ preventScroll: true });
  });
  return box;
}

/** A table that scrolls sideways within its own box. */
export function Table<Row>({ label, columns, rows, rowKey, highlight, sort, onSort }: TableProps<Row>) {
  return (
    <div ref={useKeptFocus()} class="table-scroll" role="group" aria-label={label} tabIndex={0}>
      <table class="table" aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <Heading key={column.key} column={column} sort={sort} onSort={onSort} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={rowKey(row, index)} class={highlight?.(row) ? "highlight" : undefined}>
              {columns.map((column) => (
                <td key={column.key} class={cellClass(column)} data-column={column.key}>
                  {column.render(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export interface Paging {
  /** From 1. */
  page: number;
  size: number;
  total: number;
  onPage: (page: number) => void;
}

/** The rows of the page that the URL names, and the properties for a `Pager`. */
export function usePage<Row>(rows: readonly Row[], size: number, name = "page"): [Row[], Paging] {
  const wanted = parseIndex(useQuery().get(name)) ?? 1;
  const page = Math.max(1, Math.min(wanted, Math.ceil(rows.length / size)));
  const onPage = (next: number) => setQuery({ [name]: next === 1 ? null : next });
  return [rows.slice((page - 1) * size, page * size), { page, size, total: rows.length, onPage }];
}

/** Renders nothing if one page holds all rows. */
export function Pager({ page, size, total, onPage }: Paging) {
  const pages = Math.ceil(total / size);
  if (pages <= 1) return null;
  // A disabled button would lose the focus on reaching the first or last page.
  const step = (label: string, target: number, icon: "left" | "right") => {
    const outside = target < 1 || target > pages;
    return (
      <button
        type="button"
        class="button"
        aria-label={label}
        aria-disabled={outside}
        onClick={() => outside || onPage(target)}
      >
        <Icon name={icon} />
      </button>
    );
  };
  return (
    <div class="pager">
      <span class="muted" role="status">
        {formatCount((page - 1) * size + 1)}–{formatCount(Math.min(page * size, total))} of{" "}
        {formatCount(total)}
      </span>
      <div class="row">
        {step("Previous page", page - 1, "left")}
        <select
          aria-label="Page"
          value={page}
          onChange={(event) => onPage(Number(event.currentTarget.value))}
        >
          {Array.from({ length: pages }, (_, index) => (
            <option value={index + 1}>Page {index + 1}</option>
          ))}
        </select>
        {step("Next page", page + 1, "right")}
      </div>
    </div>
  );
}
