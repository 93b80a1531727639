import { accessSync, constants } from "node:fs";
import { delimiter, join, resolve } from "node:path";

function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns the program that an environment variable names, or else the first of `names` on PATH. */
export function findProgram(variable, names) {
  const directories = (process.env.PATH ?? "").split(delimiter);
  const wanted = process.env[variable] ? [process.env[variable]] : names;
  const found = wanted
    .flatMap((name) => (name.includes("/") ? [name] : directories.map((dir) => join(dir, name))))
    .find(isExecutable);
  if (!found) throw new Error(`cannot find ${wanted[0]}: set ${variable} to its path`);
  return resolve(found);
}
