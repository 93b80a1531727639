/** Geometry and colour scale of the heat map. Cells of one shade share one SVG path. */

import type { ResultRow } from "../../api/types.ts";
import { clippedPart, setsConsensus, shareOf, type Matrix } from "./matrix.ts";

export const SHADES = 6;
const NARROWEST_CELL = 22;

export interface Grid {
  /** Columns shown at a time. */
  columns: number;
  cellWidth: number;
  cellHeight: number;
}

export function fitGrid(width: number, rows: number, columns: number): Grid {
  const shown = Math.max(1, Math.min(columns, Math.floor(width / NARROWEST_CELL)));
  const cellWidth = Math.max(NARROWEST_CELL, Math.floor(width / shown));
  const tallest = rows <= 8 ? 40 : rows <= 24 ? 24 : 14;
  return { columns: shown, cellWidth, cellHeight: Math.min(tallest, cellWidth + 4) };
}

/** The share at the top of the scale. It is capped, so that one outlier cannot wash out the rest. */
export function scaleTop({ validators, targets }: Matrix): { top: number; capped: boolean } {
  let largest = 1;
  for (const one of validators) for (const share of one.shares.values()) largest = Math.max(largest, share);
  const consensus = targets.reduce((top, row) => Math.max(top, row.consensus), 0);
  const top = consensus === 0 ? largest : Math.min(largest, Math.ceil(consensus * 1.5));
  return { top, capped: top < largest };
}

/** 0 for no weight, otherwise 1 to `SHADES`. */
export function shadeOf(share: number, top: number): number {
  return Math.min(SHADES, Math.ceil((share / top) * SHADES));
}

function box(x: number, y: number, width: number, height: number): string {
  return `M${x} ${y}h${width}v${height}h${-width}z`;
}

/** One path per shade for rows of shares, with a gap of one pixel between cells. */
export function cellPaths(shares: readonly (readonly number[])[], top: number, grid: Grid): string[] {
  const { cellWidth, cellHeight } = grid;
  const paths = Array.from({ length: SHADES + 1 }, (): string[] => []);
  shares.forEach((row, y) => {
    row.forEach((share, x) => {
      paths[shadeOf(share, top)]?.push(box(x * cellWidth, y * cellHeight, cellWidth - 1, cellHeight - 1));
    });
  });
  return paths.map((parts) => parts.join(""));
}

/** A triangle in the corner of each clipped cell, and a dot in each cell that sets the consensus. */
export function markPaths({ validators }: Matrix, targets: readonly ResultRow[], grid: Grid) {
  const { cellWidth, cellHeight } = grid;
  const side = Math.min(13, Math.round(cellHeight * 0.5));
  const inset = cellWidth >= 64 ? 7 : 2;
  let [clipped, medians] = ["", ""];
  validators.forEach((validator, row) => {
    targets.forEach((target, column) => {
      const [x, y] = [column * cellWidth, row * cellHeight];
      if (clippedPart(validator, target) > 0)
        clipped += `M${x + cellWidth - 1.5} ${y + 0.5}v${side}l${-side} ${-side}z`;
      if (setsConsensus(validator, target))
        medians += `M${x + inset} ${y + inset + 3}a3 3 0 106 0a3 3 0 10-6 0`;
    });
  });
  return { clipped, medians };
}

/** The whole matrix in at most `most` columns, each the mean of its targets; cells are 1 by 1. */
export function overviewPaths({ validators, targets }: Matrix, top: number, most: number) {
  const columns = Math.min(most, targets.length);
  const edge = (column: number) => Math.floor((column * targets.length) / columns);
  const groups = Array.from({ length: columns }, (_, x) => targets.slice(edge(x), edge(x + 1)));
  const paths = Array.from({ length: SHADES + 1 }, (): string[] => []);
  validators.forEach((validator, y) => {
    groups.forEach((group, x) => {
      const mean = group.reduce((sum, target) => sum + shareOf(validator, target), 0) / group.length;
      paths[shadeOf(mean, top)]?.push(box(x, y, 1, 1));
    });
  });
  return { columns, paths: paths.map((parts) => parts.join("")) };
}
