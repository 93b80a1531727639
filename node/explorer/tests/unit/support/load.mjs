import { fileURLToPath } from "node:url";

import { build } from "esbuild";

/** Compiles modules under `src/` together, and returns all their exports. */
export async function load(...paths) {
  const contents = paths.map((path) => `export * from "./${path}";`).join("\n");
  const resolveDir = fileURLToPath(new URL("../../../src", import.meta.url));
  const options = { bundle: true, format: "esm", write: false, footer: { js: "//# sourceURL=sources.js" } };
  const { outputFiles } = await build({ stdin: { contents, resolveDir }, ...options });
  return import(`data:text/javascript;base64,${Buffer.from(outputFiles[0].contents).toString("base64")}`);
}
