// Digits as pen strokes on a pad of 100 by 100.

/** Part of an ellipse, between two angles in degrees; 0 is right and 90 is down. */
function arc(x, y, width, height, from, to) {
  return Array.from({ length: 17 }, (_, step) => {
    const angle = ((from + ((to - from) * step) / 16) * Math.PI) / 180;
    return [x + width * Math.cos(angle), y + height * Math.sin(angle)];
  });
}

const line = (...numbers) => numbers.flatMap((x, at) => (at % 2 ? [] : [[x, numbers[at + 1]]]));

export const DIGITS = [
  [0, [arc(50, 50, 24, 38, 0, 360)]],
  [1, [line(50, 12, 50, 88)]],
  [1, [line(36, 30, 52, 12, 52, 88)]],
  [1, [line(36, 28, 52, 12, 52, 88), line(32, 88, 72, 88)]],
  [2, [[...arc(48, 32, 21, 20, 190, 390), ...line(27, 88, 76, 88)]]],
  [3, [[...arc(48, 30, 21, 18, 200, 450), ...arc(48, 68, 24, 20, 270, 520)]]],
  [4, [line(58, 12, 24, 62, 78, 62), line(60, 12, 60, 88)]],
  [4, [line(34, 12, 26, 56, 76, 56), line(64, 20, 60, 88)]],
  [5, [[...line(72, 12, 34, 12, 31, 46), ...arc(48, 65, 24, 23, 235, 510)]]],
  [6, [[...arc(62, 62, 33, 50, 270, 180), ...arc(50, 68, 21, 20, 180, -180)]]],
  [7, [line(24, 12, 76, 12, 42, 88)]],
  [7, [line(24, 12, 74, 12, 44, 88), line(38, 52, 78, 52)]],
  [8, [arc(50, 30, 18, 18, 0, 360), arc(50, 68, 22, 20, 0, 360)]],
  [9, [arc(49, 32, 21, 20, 0, 360), line(70, 30, 66, 88)]],
  [9, [arc(49, 32, 21, 20, 0, 360), arc(46, 46, 25, 42, -20, 130)]],
];
