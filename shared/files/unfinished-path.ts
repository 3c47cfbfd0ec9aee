import { basename, dirname, join } from "node:path";

/** Returns the temporary name that a file has while it is being written. */
export function unfinishedPath(file: string): string {
  return join(dirname(file), `.${basename(file)}.unfinished`);
}

export function isUnfinished(file: string): boolean {
  return /^\..*\.unfinished$/.test(basename(file));
}
