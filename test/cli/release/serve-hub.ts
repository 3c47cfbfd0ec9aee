import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { apiServer } from "../../../hub/http/server.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import type { rollingHub } from "../../hub/http/hub.ts";
import { siteJoins } from "../../hub/http/joins.ts";
import { quiet } from "../../support/quiet-log.ts";

/** Starts the hub's API until the test ends, and returns its address. */
export async function serveHub(hub: ReturnType<typeof rollingHub>, assets: string): Promise<string> {
  for (const file of ["app.js", "app.css"]) writeFileSync(join(assets, file), "");
  const server = { host: "127.0.0.1", port: 0, token: "a-long-random-word", mirror: "", assets };
  const connections = () => new Map();
  const api = await apiServer({ ...server, hub, joins: siteJoins(), connections, clock: systemClock, log: quiet });
  onTestFinished(() => api.stop());
  return api.url;
}
