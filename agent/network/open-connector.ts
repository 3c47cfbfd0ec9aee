import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import type { AgentConfig } from "../config.ts";
import { HISTORY_FILE } from "./history-file.ts";
import { installedSettings } from "./network-variables.ts";
import { SiteConnector } from "./site-connector.ts";

type ConnectorConfig = Pick<AgentConfig, "dataDir" | "hub" | "network"> &
  Partial<Pick<AgentConfig, "site" | "keepalive">>;

/** Starts with the settings that reached the hub last. Throws what `SiteConnector` throws. */
export async function openSiteConnector(config: ConnectorConfig, env: ProxyEnv): Promise<SiteConnector> {
  const { dataDir, site } = config;
  const hasHistory = site !== undefined && existsSync(join(dataDir, HISTORY_FILE));
  const signed = hasHistory ? (await import("./settings-history.ts")).readUsedSettings(dataDir, site) : {};
  return new SiteConnector(env, config, { ...installedSettings(config, env), ...signed });
}
