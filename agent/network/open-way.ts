import { existsSync } from "node:fs";
import { join } from "node:path";
import { type NetworkSettings, NONE } from "../../shared/documents/network-settings.ts";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import type { AgentConfig } from "../config.ts";
import { HISTORY_FILE } from "./history-file.ts";
import { Way, type WaySettings } from "./way.ts";

/** The installer uses variables, because older agents refuse new keys in their configuration. */
export const CA_VARIABLE = "SKERRY_PROXY_CA";
export const KEEPALIVE_VARIABLE = "SKERRY_KEEPALIVE";
export const PROXY_VARIABLES: readonly string[] = ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"];

type WayConfig = Pick<AgentConfig, "dataDir" | "hub" | "network"> & Partial<Pick<AgentConfig, "site" | "keepalive">>;

/** Returns the way with the settings that reached the hub last. Throws what `Way` throws. */
export async function openWay(config: WayConfig, env: ProxyEnv): Promise<Way> {
  const { dataDir, site } = config;
  const hasHistory = site !== undefined && existsSync(join(dataDir, HISTORY_FILE));
  const signed = hasHistory ? (await import("./settings-history.ts")).readUsedSettings(dataDir, site) : {};
  return new Way(env, config, waySettings({ ...installedSettings(config, env), ...signed }));
}

/** The machine's environment takes precedence over the join file. */
export function installedSettings({ network = {} }: Pick<AgentConfig, "network">, env: ProxyEnv): NetworkSettings {
  const isSet = (name: string): boolean => Boolean(env[name] || env[name.toLowerCase()]);
  const { proxy, noProxy } = network;
  const [ca, keepalive] = [env[CA_VARIABLE] || network.ca, env[KEEPALIVE_VARIABLE] || network.keepalive];
  return {
    ...(proxy && !PROXY_VARIABLES.some(isSet) && { proxy }),
    ...(noProxy && !isSet("NO_PROXY") && { noProxy }),
    ...(ca && { ca }),
    ...(keepalive && { keepalive }),
  };
}

export function waySettings({ proxy, noProxy, ca, keepalive }: NetworkSettings): WaySettings {
  return {
    ...(proxy && { proxy: proxy === NONE ? null : proxy }),
    ...(noProxy && { noProxy: noProxy === NONE ? "" : noProxy }),
    ...(ca && ca !== NONE && { ca }),
    ...(keepalive && keepalive !== NONE && { keepalive }),
  };
}
