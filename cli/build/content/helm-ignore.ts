/**
 * Returns a filter that leaves out what the simple patterns of .helmignore match. Helm applies the
 * whole file again in the build, so a pattern that is not understood here only lets more files
 * pass. Values files pass, because bundle.yaml may name them.
 */
export function helmFilter(helmignore: string): (path: string, isFolder: boolean) => boolean {
  const rules = helmignore
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => /^[\w.*/~-]+$/.test(line))
    .map((line) => {
      const glob = line.replace(/\/$/, "");
      const pattern = glob.replace(/^\//, "").replaceAll(".", "\\.").replaceAll(/\*+/g, "[^/]*");
      return { onlyFolders: glob !== line, matches: new RegExp(`${glob.includes("/") ? "^" : "(?:^|/)"}${pattern}$`) };
    });
  return (path, isFolder) =>
    /^(?:\.helmignore|values[^/]*\.ya?ml)$/.test(path) ||
    !rules.some(({ onlyFolders, matches }) => (isFolder || !onlyFolders) && matches.test(path));
}
