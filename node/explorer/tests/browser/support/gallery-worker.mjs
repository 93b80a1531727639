// Miner and validator of the custom task "gallery". A miner returns its input, with files that try to
// run a script, contact a host and fill the memory. With the argument `weak`, its numbers are further off.

import { base64, png, SVG } from "../../unit/support/files.mjs";
import { MARKUP } from "./markup.mjs";
import { serve } from "./worker.mjs";

const isWeak = process.argv[2] === "weak";

const HOSTILE = {
  [`../../${MARKUP.name}.html`]: base64(png(2, 2)),
  vector: base64(SVG),
  inline: `data:image/svg+xml;base64,${base64(SVG)}`,
  remote: "https://pictures.test/a.png",
  huge: base64(png(20_000, 20_000, 1)),
  note: MARKUP.output,
};

await serve({
  hello: () => ({ name: "gallery", version: "1", tasks: ["gallery"] }),
  forward({ input }) {
    if (input.refused) throw new Error("no such picture");
    if (input.hostile) return { output: HOSTILE };
    return { output: "number" in input ? { number: input.number + (isWeak ? 3 : 1) } : input };
  },
  make_task: ({ seed, n }) => ({
    tasks: Array.from({ length: n }, (_, index) => ({ input: { seed, number: index }, secret: index })),
  }),
  score({ secret, responses }) {
    const errors = responses.map(({ output }) => (output ? Math.abs(output.number - secret) : null));
    return {
      scores: errors.map((error) => (error === null ? 0 : 1 - error / 4)),
      metrics: [{ name: "error", unit: "steps", better: "lower", values: errors }],
    };
  },
});
