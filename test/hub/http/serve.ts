import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type * as z from "zod/mini";
import { problem } from "../../../hub/common/contract/verb.ts";
import { type ApiOptions } from "../../../hub/http/options.ts";
import { apiServer } from "../../../hub/http/server.ts";
import type { HubPort } from "../../../hub/views/snapshot.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { siteJoins } from "./joins.ts";

/** Serves the API of this hub until the test ends. The results hold each answer against its schema. */
export async function serveApi(hub: HubPort, more: Partial<ApiOptions> = {}) {
  const assets = mkdtempSync(join(tmpdir(), "skerry-api-"));
  for (const file of ["app.js", "app.css"]) writeFileSync(join(assets, file), "");
  onTestFinished(() => rmSync(assets, { recursive: true, force: true }));
  const folders = { assets, mirror: join(assets, "mirror") };
  const api = await apiServer({
    host: "127.0.0.1",
    port: 0,
    ...folders,
    clock: systemClock,
    log: quiet,
    hub,
    joins: siteJoins(),
    connections: () => new Map(),
    ...more,
  });
  onTestFinished(() => api.stop());
  return {
    url: api.url,
    read: async <T>(schema: z.ZodMiniType<T>, path: string): Promise<T> => {
      const response = await fetch(`${api.url}${path}`);
      const body: unknown = await response.json();
      expect([response.status, body]).toEqual([200, body]);
      return validate(schema, body, path);
    },
    refusal: async (path: string) => {
      const { code, detail, fix } = validate(problem, await (await fetch(`${api.url}${path}`)).json(), path);
      return { code, detail, fix };
    },
  };
}
