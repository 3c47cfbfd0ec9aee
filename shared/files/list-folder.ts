import { readdir } from "node:fs/promises";
import { AppError } from "../errors.ts";

/** Returns the sorted names in a folder, or an empty list if the folder does not exist. */
export async function listFolder(folder: string): Promise<string[]> {
  return ((await readdir(folder).catch(nullIfMissing)) ?? []).toSorted();
}

export function nullIfMissing(cause: NodeJS.ErrnoException): null {
  if (cause.code === "ENOENT" || cause.code === "ENOTDIR") return null;
  if (cause instanceof AppError) throw cause;
  throw new AppError("storage", cause.message, { cause });
}
