import { chownSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connectPostgres } from "../../../hub/store/postgres-connection.ts";
import { noJournal } from "../../../shared/ports.ts";
import { NEEDS_POSTGRES, PostgresServer, serverUser } from "../../contract/store/postgres-server.ts";
import { createAuthority } from "../../lab/git/certificates.ts";

const MODES = ["", "disable", "allow", "prefer", "require"];

test("sslmode is as in psql, but by default another machine needs a valid certificate", NEEDS_POSTGRES, async () => {
  const server = await PostgresServer.start(["fsync=off"]);
  onTestFinished(() => server.remove());
  const way = async (url: string, mode: string, ca?: string) => {
    const access = { url: mode === "" ? url : `${url}?sslmode=${mode}`, ...(ca !== undefined && { ca }) };
    const postgres = await connectPostgres(access, noJournal);
    return postgres
      .query<{ ssl: boolean }>("SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
      .then(
        ([row]) => (row?.ssl ? "tls" : "plain"),
        () => "refused",
      )
      .finally(() => postgres.close());
  };
  const ways = (url: string) => Promise.all(MODES.map((mode) => way(url, mode)));
  const [open, strict] = [server.url("postgres"), await server.database("strict")];
  expect(await ways(open)).toEqual(["plain", "plain", "plain", "plain", "refused"]);
  // This spelling leads to the test's server too, but the hub takes it for the name of another machine.
  const remote = open.replace("127.0.0.1", "127.1");
  expect(await ways(remote)).toEqual(["refused", "plain", "plain", "plain", "refused"]);

  const authority = createAuthority();
  const { key, cert } = authority.issue(["db.test"]);
  const [settings] = await server.sql("SHOW data_directory");
  const rules =
    "host postgres all 127.0.0.1/32 trust\nhostssl strict all 127.0.0.1/32 trust\nhostssl mutual all 127.0.0.1/32 trust clientcert=verify-ca\n";
  const mutual = await server.database("mutual");
  for (const [name, text] of Object.entries({
    "server.key": key,
    "server.crt": cert,
    "ca.crt": authority.ca,
    "pg_hba.conf": rules,
  })) {
    const file = join(String(settings?.["data_directory"]), name);
    const { uid = -1, gid = -1 } = serverUser();
    writeFileSync(file, text, { mode: 0o600 });
    chownSync(file, uid, gid);
  }
  await server.end();
  await server.begin(["ssl=on", "ssl_ca_file=ca.crt"]);
  expect(await ways(open)).toEqual(["tls", "plain", "plain", "tls", "tls"]);
  expect(await ways(remote)).toEqual(["refused", "plain", "plain", "tls", "tls"]);
  expect(await ways(strict)).toEqual(["tls", "refused", "tls", "tls", "tls"]);
  expect(await way(open, "verify-ca", authority.ca)).toBe("tls");
  expect(await way(open, "verify-ca", createAuthority("Another").ca)).toBe("refused");
  expect(await way(open, "verify-full", authority.ca)).toBe("refused");
  expect(await way(open, "verify-full")).toBe("refused");
  expect(await way(open, "require&sslrootcert=system")).toBe("refused");
  const own = join(String(settings?.["data_directory"]), "server");
  expect(await way(mutual, "verify-ca", authority.ca)).toBe("refused");
  expect(await way(mutual, `verify-ca&sslcert=${own}.crt&sslkey=${own}.key`, authority.ca)).toBe("tls");
});
