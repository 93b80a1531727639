// Small pictures and sounds that a browser can decode.

import { crc32, deflateSync } from "node:zlib";

function chunk(name, data) {
  const body = Buffer.concat([Buffer.from(name), data]);
  const whole = Buffer.alloc(body.length + 8);
  whole.writeUInt32BE(data.length);
  body.copy(whole, 4);
  whole.writeUInt32BE(crc32(body), body.length + 4);
  return whole;
}

/** A grey gradient. With `rows` below the height, the file only declares its size. */
export function png(width, height, rows = height) {
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0]);
  header.writeUInt32BE(width);
  header.writeUInt32BE(height, 4);
  // Each row starts with its filter, which is 0 like the gradient's first pixel.
  const row = Buffer.from(Array.from({ length: width + 1 }, (_, x) => (255 * x) / width));
  const pixels = deflateSync(Buffer.concat(Array(rows).fill(row)));
  const chunks = [chunk("IHDR", header), chunk("IDAT", pixels), chunk("IEND", Buffer.alloc(0))];
  return Buffer.concat([Buffer.from("89504e470d0a1a0a", "hex"), ...chunks]);
}

/** A black pixel. Other sizes of the picture and of its frame are only declared. */
export function gif(side = 1, frameSide = side) {
  const [header, colours, extension] = ["47494638396101000100800000", "000000ffffff", "21f9040000000000"];
  const file = Buffer.from(`${header}${colours}${extension}2c00000000010001000002024401003b`, "hex");
  for (const at of [6, 8]) file.writeUInt16LE(side, at);
  for (const at of [32, 34]) file.writeUInt16LE(frameSide, at);
  return file;
}

/** Silence, in mono frames of 32 kbit/s at 48 kHz that last 24 ms each. */
export function mp3(frames) {
  const frame = Buffer.concat([Buffer.from("fffb14c0", "hex"), Buffer.alloc(92)]);
  return Buffer.concat(Array(frames).fill(frame));
}

const RATE = 8_000;

/** A tone in 8-bit mono. */
export function wav(seconds) {
  const samples = Array.from({ length: RATE * seconds }, (_, at) => 128 + 40 * Math.sin(at / 3));
  const header = Buffer.from("RIFF....WAVEfmt \x10\0\0\0\x01\0\x01\0........\x01\0\x08\0data....", "latin1");
  for (const [at, value] of Object.entries({
    4: samples.length + 36,
    24: RATE,
    28: RATE,
    40: samples.length,
  }))
    header.writeUInt32LE(value, Number(at));
  return Buffer.concat([header, Buffer.from(samples)]);
}

export const SVG = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" onload="window.ran=1"/>');

export const base64 = (bytes) => bytes.toString("base64");
