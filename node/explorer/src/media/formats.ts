// Recognises pictures and sound by their first bytes. Only these formats are ever handed to the browser.

export interface Format {
  name: string;
  kind: "picture" | "sound";
  type: string;
  extension: string;
}

type Size = [width: number, height: number];

interface Signature extends Format {
  start: RegExp;
  /** May read past the end of a damaged file, and then throws. */
  size?: (file: DataView) => Size | null;
}

const tagAt = (file: DataView, at: number) =>
  String.fromCharCode(...[0, 1, 2, 3].map((offset) => file.getUint8(at + offset)));

const pngSize = (file: DataView): Size | null =>
  tagAt(file, 12) === "IHDR" ? [file.getUint32(16), file.getUint32(20)] : null;

/** Follows the segments to the first frame header, as a decoder does. */
function jpegSize(file: DataView): Size | null {
  for (let at = 2; file.getUint8(at) === 0xff;) {
    const marker = file.getUint8(at + 1);
    if (marker === 0xff) at++;
    else if (marker >= 0xc0 && marker <= 0xc2) return [file.getUint16(at + 7), file.getUint16(at + 5)];
    // A decoder gives the other markers no length, so skipping by one could miss the real header.
    else if (marker === 0xc4 || marker >= 0xdb) at += 2 + file.getUint16(at + 2);
    else return null;
  }
  return null;
}

/** A decoder enlarges the picture if the first frame does not fit into the declared size. */
function gifSize(file: DataView): Size | null {
  const flags = file.getUint8(10);
  // The frame follows the colour table and any extensions, which consist of blocks with a length.
  let at = 13 + (flags & 0x80 ? 6 << (flags & 7) : 0);
  while (file.getUint8(at) === 0x21) {
    at += 2;
    while (file.getUint8(at) > 0) at += 1 + file.getUint8(at);
    at++;
  }
  const word = (at: number) => file.getUint16(at, true);
  const side = (axis: number) => Math.max(word(6 + axis), word(at + 1 + axis) + word(at + 5 + axis));
  return file.getUint8(at) === 0x2c ? [side(0), side(2)] : null;
}

function webpSize(file: DataView): Size | null {
  const bits = (at: number, shift: number, count: number) =>
    (file.getUint32(at, true) >>> shift) & (2 ** count - 1);
  switch (tagAt(file, 12)) {
    case "VP8 ":
      return [bits(26, 0, 14), bits(26, 16, 14)];
    case "VP8L":
      return [bits(21, 0, 14) + 1, bits(21, 14, 14) + 1];
    case "VP8X":
      return [bits(24, 0, 24) + 1, bits(26, 8, 24) + 1];
    default:
      return null;
  }
}

const picture = (name: string, extension: string, start: RegExp, size: Signature["size"]): Signature => ({
  name,
  kind: "picture",
  type: `image/${name.toLowerCase()}`,
  extension,
  start,
  size,
});

function sound(name: string, start: RegExp, subtype?: string): Signature {
  const extension = name.toLowerCase();
  return { name, kind: "sound", type: `audio/${subtype ?? extension}`, extension, start };
}

/** The patterns match hex. `node/base/src/media.rs` has the same table, and explains it. */
const SIGNATURES = [
  picture("PNG", "png", /^89504e470d0a1a0a/, pngSize),
  picture("JPEG", "jpg", /^ffd8ff/, jpegSize),
  picture("GIF", "gif", /^474946383[79]61/, gifSize),
  picture("WebP", "webp", /^52494646.{8}57454250/, webpSize),
  sound("WAV", /^(52494646|52463634).{8}57415645/),
  sound("FLAC", /^664c6143/),
  sound("Ogg", /^4f67675300/),
  sound("MP3", /^(4944330[2-4]|ff(e[23]|f[23ab])[1-9a-e])/, "mpeg"),
  sound("M4A", /^.{8}667479704d3441/, "mp4"),
  sound("MP4", /^.{8}66747970(69736f|6d7034|336770|64617368)/),
  sound("WebM", /^1a45dfa3(..)*7765626d/),
];

/** The number of bytes that decide the format. */
export const SIGNATURE_BYTES = 48;

export const formatsOf = (kind: Format["kind"]): Format[] => SIGNATURES.filter((one) => one.kind === kind);

export function formatOf(bytes: Uint8Array): Format | undefined {
  const hex = [...bytes.subarray(0, SIGNATURE_BYTES)].map((byte) => byte.toString(16).padStart(2, "0"));
  return SIGNATURES.find(({ start }) => start.test(hex.join("")));
}

/** The size that a picture's header declares; null for sound and for a damaged header. */
export function sizeOf(format: Format, bytes: Uint8Array): Size | null {
  try {
    const file = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    return SIGNATURES.find((one) => one === format)?.size?.(file) ?? null;
  } catch {
    return null;
  }
}
