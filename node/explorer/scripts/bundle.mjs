// Bundles the explorer in memory. The result depends only on the sources and the lock file.
import { build } from "esbuild";
import { readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { gzipSync } from "node:zlib";
import { minify } from "terser";

export const root = join(import.meta.dirname, "..");

const read = (...path) => readFile(join(root, ...path), "utf8");

/** A comment with the licence of each bundled library. The MIT terms they share appear once. */
async function licenceNotice() {
  const { dependencies } = JSON.parse(await read("package.json"));
  const holders = [];
  let terms = "";
  for (const [name, version] of Object.entries(dependencies)) {
    const { license } = JSON.parse(await read("node_modules", name, "package.json"));
    if (license !== "MIT") throw new Error(`${name} is under ${license}: add its terms to the notice`);
    const text = await read("node_modules", name, "LICENSE");
    holders.push(`${name} ${version}: ${text.match(/^Copyright .*/gm).join("; ")}`);
    terms ||= text.slice(text.indexOf("Permission is hereby granted")).trim();
  }
  return `/*! Includes these libraries under the MIT licence.\n\n${holders.join("\n")}\n\n${terms}\n*/`;
}

async function compile(entryPoints, banner) {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints,
    banner,
    outdir: "assets",
    bundle: true,
    minify: true,
    format: "iife",
    target: ["es2022", "chrome111", "firefox115", "safari16.4"],
    legalComments: "none",
    write: false,
  });
  return outputFiles.map((file) => [relative(root, file.path), Buffer.from(file.contents)]);
}

/** The files as esbuild writes them, which takes a fraction of the time of `bundle`. */
export async function quickBundle() {
  return new Map([
    ["index.html", Buffer.from(await read("src/index.html"))],
    ["assets/icon.svg", Buffer.from(await read("src/icon.svg"))],
    ...(await compile({ app: "src/main.tsx" }, { js: await licenceNotice() })),
    ...(await compile({ events: "src/api/worker.ts" }, {})),
  ]);
}

/** The files of `dist/`, as a map from path to contents. */
export async function bundle() {
  const files = await quickBundle();
  // Terser reuses names across scopes and folds more than esbuild does, which saves 4 kB after gzip.
  const { code } = await minify(files.get("assets/app.js").toString(), { ecma: 2020 });
  return files.set("assets/app.js", Buffer.from(code));
}

export function gzippedBytes(files) {
  return [...files.values()].reduce((total, contents) => total + gzipSync(contents).length, 0);
}
