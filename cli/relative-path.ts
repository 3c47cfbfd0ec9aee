import path from "node:path";

/**
 * Returns the way from a folder to a file with `/` between its parts, as Git writes it on Windows
 * too.
 */
export function relativePath(
  from: string,
  to: string,
  { relative, sep }: Pick<typeof path, "relative" | "sep"> = path,
): string {
  return relative(from, to).replaceAll(sep, "/");
}
