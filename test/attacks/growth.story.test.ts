import { join } from "node:path";
import { expect, it } from "vitest";
import { sqliteStore } from "../../agent/store/sqlite.ts";
import { noJournal } from "../../shared/ports.ts";
import { waitFor } from "../support/wait.ts";
import { attackedSite, untilCommitted, v } from "./site.ts";

it("deletes refusals of bundles that do not exist once a hub with a stolen key no longer assigns them", async () => {
  const site = await attackedSite();
  site.owner.publish(v(1));
  for (const bundle of ["invented-1", "invented-2", "invented-3"]) {
    await site.assign(v(1), { bundle, expires: "2026-01-01T00:00:00Z" });
    await waitFor(() => expect(site.events("refused")).toContainEqual(expect.objectContaining({ bundle })));
  }
  await site.assign(v(1));
  await untilCommitted(site, v(1));
  await site.stop();
  const store = sqliteStore({ file: join(site.dataDir, "agent.db"), journal: noJournal });
  expect(store.refusals()).toEqual([]);
  store.close();
});
