import type { SiteView } from "../contract/api/fleet.ts";
import type { NetworkView, SettingsView } from "../contract/api/network.ts";
import { formatDuration, formatExactDuration } from "../format-duration.ts";

const TRANSPORT: Readonly<Record<NetworkView["transport"], string>> = {
  websocket: "MQTT over WebSocket",
  https: "HTTPS requests, because no WebSocket gets through",
  mqtts: "MQTT with TLS",
  mqtt: "MQTT without TLS",
};

/** Says how the site is connected, or how it was connected last. */
export function networkRows({ network, networkSettings, proxy: issuer }: SiteView): [title: string, text: string][] {
  const rows = {
    transport: network && (TRANSPORT[network.transport] ?? network.transport),
    proxy: network && proxyText(network),
    "TLS inspected by": issuer,
    "keep-alive": network && keepaliveText(network.keepalive),
    "signed settings": networkSettings && settingsText(networkSettings),
  };
  return Object.entries(rows).flatMap(([title, text]) => (text ? [[title, text]] : []));
}

function proxyText({ proxy, failedProxy, proxyProblem }: NetworkView): string | undefined {
  if (failedProxy === undefined) return proxy;
  const reason = proxyProblem === undefined ? "" : ` (${proxyProblem})`;
  return `none, because ${failedProxy} failed when the site connected${reason}`;
}

const SETTINGS: Readonly<Record<SettingsView["state"], string>> = {
  "in-use": "in use:",
  waiting: "waiting, because",
  "given-up": "given up for now, because",
};

export function settingsText({ state, text }: SettingsView): string {
  return `${SETTINGS[state] ?? `${state}:`} ${text}`;
}

function keepaliveText({ seconds, reason, wantedSeconds }: NetworkView["keepalive"]): string {
  const interval = `every ${formatExactDuration(seconds)}`;
  if (wantedSeconds === undefined) return `${interval} (${reason})`;
  const cause = reason === "learned" ? "the network cuts idle connections" : "MQTT allows no more";
  return `${interval} instead of ${formatExactDuration(wantedSeconds)}, because ${cause}`;
}

export function reconnectText(everySeconds: number): string {
  return `reconnects about every ${formatDuration(everySeconds)}`;
}

export const RECONNECT_ADVICE =
  "Check the line and its MTU, and whether the agent restarts. Behind a NAT, try a shorter `keepalive`.";
