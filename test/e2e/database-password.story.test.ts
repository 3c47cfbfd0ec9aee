import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { blockOf } from "../support/page-blocks.ts";

test("the probe of the manual gives a PostgreSQL with data its new password", NEEDS_POSTGRES, async () => {
  const server = await PostgresServer.start(["fsync=off"]);
  onTestFinished(() => server.remove());
  const url = new URL(await server.database("till"));
  url.username = "postgres";
  await server.sql("CREATE ROLE postgres LOGIN PASSWORD 'old'");
  const [settings] = await server.sql(
    "SELECT current_setting('hba_file') AS rules, current_setting('unix_socket_directories') AS sockets",
  );
  // As in the image `postgres`, the socket needs no password, and clients on the network need one.
  const rules = "local all all trust\nhost all hub all trust\nhost all all all scram-sha-256\n";
  writeFileSync(String(settings?.["rules"]), rules);
  await server.end();
  await server.begin();
  const logsIn = (password: string): Promise<boolean> => {
    url.password = encodeURIComponent(password);
    return server.sql("SELECT 1", url.href).then(Boolean, () => false);
  };
  const { customStartupProbe } = parse(blockOf("start/application.md", "# bundles/till/postgres.yaml"));
  const [program, ...words] = customStartupProbe.exec.command as [string, ...string[]];
  const where = { PATH: process.env["PATH"], PGHOST: String(settings?.["sockets"]), PGPORT: String(server.port) };
  const startWith = (password: string) =>
    execFileSync(program, words, { env: { ...where, POSTGRES_PASSWORD: password } });

  const rotated = 'it\'s a "new" $one\\';
  startWith(rotated);
  expect([await logsIn("old"), await logsIn(rotated)]).toEqual([false, true]);
  startWith("old");
  expect([await logsIn("old"), await logsIn(rotated)]).toEqual([true, false]);
});
