import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { temporaryFile } from "../../support/temporary-file.ts";

/** Returns a copy of the hub's database in the stored fleet of a release, with its write-ahead log. */
export function storedDatabase(release: string): string {
  const archive = join(import.meta.dirname, `../../golden/released/${release}.tar.gz`);
  const folder = dirname(temporaryFile("hub.db"));
  // The paths of some archives begin with `./`.
  const members = execFileSync("tar", ["-tzf", archive], { encoding: "utf8" }).match(
    /^(?:\.\/)?hub\/hub\.db(?:-wal)?$/gm,
  );
  execFileSync("tar", ["-xzf", archive, "-C", folder, ...(members ?? [])]);
  return join(folder, "hub/hub.db");
}
