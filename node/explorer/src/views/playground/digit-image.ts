/**
 * Turns pen strokes into the input of the digits task. The miners' training images are bitmaps of 32 by 32
 * dots, filled from top to bottom by a digit in thick ink, and then counted in blocks of 4 by 4. A drawing is
 * recognised only if it is brought into the same form, whatever its size and place on the pad.
 */

export type Point = readonly [x: number, y: number];
export type Stroke = readonly Point[];

export const SIDE = 8;
export const INK_MAX = 16;
const BLOCK = 4;
const DOTS = SIDE * BLOCK;

/** Typical for the training images, in dots: the width of a digit and the amount of its ink. */
const WIDTH = 19;
const INK = 310;
/** A drawing narrower than this part of its height is a 1, which is not widened. */
const NARROW = 0.3;
/** Pen radii to try, in dots. */
const RADII = [2, 2.25, 2.5, 2.75, 3, 3.5, 4, 4.5, 5];

type Segment = readonly [Point, Point];

function extent(values: number[]): { middle: number; size: number } {
  const low = values.reduce((a, b) => Math.min(a, b));
  const high = values.reduce((a, b) => Math.max(a, b));
  return { middle: (low + high) / 2, size: high - low };
}

/** The strokes as segments, scaled and centred to fill the bitmap with a pen of this radius. */
function fit(strokes: readonly Stroke[], radius: number): Segment[] {
  const across = extent(strokes.flat().map(([x]) => x));
  const down = extent(strokes.flat().map(([, y]) => y));
  const scaleY = (DOTS - 2 * radius) / (Math.max(down.size, across.size / 3) || 1);
  const scaleX = across.size > NARROW * down.size ? (WIDTH - 2 * radius) / across.size : scaleY;
  const place = ([x, y]: Point): Point => [
    DOTS / 2 + (x - across.middle) * scaleX,
    DOTS / 2 + (y - down.middle) * scaleY,
  ];
  return strokes.flatMap((stroke) =>
    stroke.map((point, at): Segment => [place(stroke[at - 1] ?? point), place(point)]),
  );
}

function distance(x: number, y: number, [[ax, ay], [bx, by]]: Segment): number {
  const [dx, dy] = [bx - ax, by - ay];
  const along = Math.min(1, Math.max(0, ((x - ax) * dx + (y - ay) * dy) / (dx * dx + dy * dy || 1)));
  return Math.hypot(x - ax - along * dx, y - ay - along * dy);
}

/** The indices of the dots that the pen covers. */
function paint(segments: Segment[], radius: number): Set<number> {
  const dots = new Set<number>();
  const span = (a: number, b: number) =>
    [Math.max(0, Math.floor(Math.min(a, b) - radius)), Math.min(DOTS, Math.max(a, b) + radius)] as const;
  for (const segment of segments) {
    const [[ax, ay], [bx, by]] = segment;
    const [[left, right], [top, bottom]] = [span(ax, bx), span(ay, by)];
    for (let y = top; y < bottom; y++) {
      for (let x = left; x < right; x++)
        if (distance(x + 0.5, y + 0.5, segment) <= radius) dots.add(y * DOTS + x);
    }
  }
  return dots;
}

/** The 64 pixels, from 0 to 16, row by row. */
export function toPixels(strokes: readonly Stroke[]): number[] {
  const pixels = new Array<number>(SIDE * SIDE).fill(0);
  if (strokes.flat().length === 0) return pixels;
  let dots = new Set<number>();
  for (const radius of RADII) if (dots.size < INK) dots = paint(fit(strokes, radius), radius);
  const centreOfMass = [...dots].reduce((sum, dot) => sum + (dot % DOTS) + 0.5, 0) / dots.size;
  const shift = Math.round(DOTS / 2 - centreOfMass);
  for (const dot of dots) {
    const x = (dot % DOTS) + shift;
    const at = Math.floor(dot / DOTS / BLOCK) * SIDE + Math.floor(x / BLOCK);
    if (x >= 0 && x < DOTS) pixels[at] = (pixels[at] ?? 0) + 1;
  }
  return pixels;
}
