import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ApiOptions } from "../../../hub/http/options.ts";
import { type Api, apiServer } from "../../../hub/http/server.ts";
import type { HubPort } from "../../../hub/views/snapshot.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { siteJoins } from "./joins.ts";

/** Serves the API of this hub with an empty web page. The caller has to stop it. */
export async function startApi(hub: HubPort, more: Partial<ApiOptions> = {}): Promise<Api> {
  const assets = mkdtempSync(join(tmpdir(), "skerry-api-"));
  for (const file of ["app.js", "app.css"]) writeFileSync(join(assets, file), "");
  const api = await apiServer({
    host: "127.0.0.1",
    port: 0,
    assets,
    mirror: join(assets, "mirror"),
    clock: systemClock,
    log: quiet,
    hub,
    joins: siteJoins(),
    connections: () => new Map(),
    ...more,
  });
  return { ...api, stop: () => api.stop().finally(() => rmSync(assets, { recursive: true, force: true })) };
}
