// Usage: npm run build [-- DIRECTORY]. Writes the bundle to `dist/` or to the given directory.
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { bundle, gzippedBytes, root } from "./bundle.mjs";

const directory = resolve(process.argv[2] ?? join(root, "dist"));
const files = await bundle();
for (const [path, contents] of files) {
  await mkdir(dirname(join(directory, path)), { recursive: true });
  await writeFile(join(directory, path), contents);
}
console.log(`wrote ${files.size} files to ${directory}: ${gzippedBytes(files)} bytes gzipped`);
