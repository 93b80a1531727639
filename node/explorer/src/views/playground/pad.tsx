import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Point, Stroke } from "./digit-image.ts";

/** The side of the pad in its own coordinates, and the distance that an arrow key moves the pen. */
export const PAD_SIDE = 96;
const KEY_STEP = 8;
const DIRECTIONS: Record<string, Point | undefined> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};

const clamp = (value: number) => Math.min(PAD_SIDE, Math.max(0, value));

interface PadProps {
  strokes: readonly Stroke[];
  /** Adds a point: to a new stroke, or to the last one. */
  onPoint: (point: Point, startsStroke: boolean) => void;
  /** Shown under the strokes. */
  children: ComponentChildren;
}

function usePointer(onPoint: PadProps["onPoint"]) {
  const pointer = useRef<number | null>(null);
  const draw = (event: PointerEvent, startsStroke: boolean) => {
    const { left, top, width, height } = (event.currentTarget as Element).getBoundingClientRect();
    onPoint(
      [
        clamp(((event.clientX - left) / width) * PAD_SIDE),
        clamp(((event.clientY - top) / height) * PAD_SIDE),
      ],
      startsStroke,
    );
  };
  const lift = (event: PointerEvent) => {
    if (event.pointerId === pointer.current) pointer.current = null;
  };
  return {
    onPointerDown(event: PointerEvent) {
      if (!event.isPrimary || event.button !== 0) return;
      pointer.current = event.pointerId;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      draw(event, true);
    },
    onPointerMove(event: PointerEvent) {
      if (event.pointerId === pointer.current) draw(event, false);
    },
    onPointerUp: lift,
    onPointerCancel: lift,
  };
}

function useKeyboardPen(onPoint: PadProps["onPoint"]) {
  const [pen, setPen] = useState<{ at: Point; isDown: boolean }>({
    at: [PAD_SIDE / 2, 2 * KEY_STEP],
    isDown: false,
  });
  const onKeyDown = (event: KeyboardEvent) => {
    const direction = DIRECTIONS[event.key];
    if (event.altKey || event.metaKey || (!direction && event.key !== " " && event.key !== "Enter")) return;
    event.preventDefault();
    const [dx, dy] = direction ?? [0, 0];
    const at: Point = [clamp(pen.at[0] + dx * KEY_STEP), clamp(pen.at[1] + dy * KEY_STEP)];
    const isDown = direction ? pen.isDown : !pen.isDown;
    if (isDown) onPoint(at, !direction);
    setPen({ at, isDown });
  };
  return { pen, onKeyDown, onBlur: () => setPen({ ...pen, isDown: false }) };
}

/** A surface to draw on with a mouse, a finger, a stylus or the keyboard. */
export function Pad({ strokes, onPoint, children }: PadProps) {
  const { pen, ...keyboard } = useKeyboardPen(onPoint);
  return (
    <div
      class="play-pad"
      role="application"
      aria-label="Drawing pad"
      aria-describedby="pad-keys"
      tabIndex={0}
      data-testid="pad"
      {...usePointer(onPoint)}
      {...keyboard}
    >
      <svg viewBox={`0 0 ${PAD_SIDE} ${PAD_SIDE}`} aria-hidden="true">
        {children}
        <path class="play-ink" d={strokes.map((stroke) => `M${stroke.join("L")}h0`).join("")} />
        <circle class="play-pen" cx={pen.at[0]} cy={pen.at[1]} r={pen.isDown ? 2 : 4} />
      </svg>
      <span class="sr-only" role="status">
        {pen.isDown ? "Pen down" : "Pen up"}
      </span>
    </div>
  );
}
