/** Converts between network settings and the environment variables in which a Pod gets them. */
import { type NetworkSettings, NONE } from "../../shared/contract/documents/network-settings.ts";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import type { AgentConfig } from "../config.ts";

/** A setting that is `NONE` is an empty variable, because that is what other programs expect. */
export type NetworkVariables = Readonly<Record<string, string>>;

/** The installer passes these settings as variables, like those of the proxy. */
export const CA_VARIABLE = "SKERRY_PROXY_CA";
export const KEEPALIVE_VARIABLE = "SKERRY_KEEPALIVE";
export const PROXY_VARIABLES: readonly string[] = ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"];

export function variablesOf({ proxy, noProxy, ca, keepalive }: NetworkSettings): NetworkVariables {
  const all = {
    HTTPS_PROXY: proxy,
    HTTP_PROXY: proxy,
    NO_PROXY: noProxy,
    [CA_VARIABLE]: ca,
    [KEEPALIVE_VARIABLE]: keepalive,
  };
  return Object.fromEntries(
    Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : [[name, value === NONE ? "" : value]])),
  );
}

export function namesProxy(variables: NetworkVariables): boolean {
  return PROXY_VARIABLES.some((name) => name in variables);
}

/**
 * A new proxy replaces the old one in all variables. They are emptied and not left out, because an
 * apply does not remove a key that somebody has edited by hand.
 */
export function overridden(before: ProxyEnv, given: NetworkVariables): NetworkVariables {
  const replaced = new Set([...Object.keys(given), ...(namesProxy(given) ? PROXY_VARIABLES : [])]);
  const kept = Object.entries(before).map(([name, value]) => [name, replaced.has(name.toUpperCase()) ? "" : value]);
  return { ...Object.fromEntries(kept), ...given };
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
