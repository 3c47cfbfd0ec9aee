/** These functions put real programs into images of the test's registry. */
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, realpathSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { program } from "../../contract/store/postgres-server.ts";
import { prebuilt } from "../../k8s/prebuilt.ts";
import { putFile } from "../registry.ts";

export const RESTIC: string = join(await prebuilt("restic"), "restic");

/** Like the official image, this reads the password only for an empty volume. */
export const START_POSTGRES = `set -e
mkdir -p /var/run/postgresql
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" >/var/run/password
  initdb --pwfile /var/run/password --no-locale --no-sync --auth-local trust --auth-host trust
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
fi
chmod 00700 "$PGDATA"
exec postgres -h '*'`;

export function addRestic(root: string): void {
  // This build needs no library, but it starts through the system's loader, as the shell does.
  addLibraries(root, "/bin/sh");
  cpSync(RESTIC, join(root, "bin/restic"));
  // restic keeps its packs there until they are uploaded.
  mkdirSync(join(root, "tmp"));
  chmodSync(join(root, "tmp"), 0o1777);
}

/** Copies Debian's PostgreSQL from this machine. */
export function addPostgres(root: string): void {
  const home = dirname(dirname(program("postgres")));
  for (const name of ["initdb", "pg_dump", "pg_isready", "postgres", "psql"]) {
    cpSync(program(name), join(root, program(name)));
    addLibraries(root, program(name));
    mkdirSync(join(root, "bin"), { recursive: true });
    symlinkSync(program(name), join(root, "bin", name));
  }
  const modules = ["dict_snowball.so", "plpgsql.so"].map((name) => join(home, "lib", name));
  for (const path of [...modules, `/usr/share/postgresql/${basename(home)}`, "/usr/share/zoneinfo/UTC"])
    cpSync(path, join(root, path), { recursive: true, dereference: true });
  putFile(join(root, "etc/passwd"), "root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n");
}

/** An image has no `ld.so.cache`, so the libraries go where the loader looks by itself. */
function addLibraries(root: string, executable: string): void {
  for (const [library] of execFileSync("ldd", [executable], { encoding: "utf8" }).matchAll(/\/\S+/g))
    cpSync(realpathSync(library), join(root, library.includes("ld-linux") ? library : `lib/${basename(library)}`));
}
