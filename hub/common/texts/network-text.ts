import type { SiteView } from "../contract/fleet.ts";
import type { NetworkView, SettingsView } from "../contract/network.ts";
import { formatDuration } from "./labels.ts";

const TRANSPORT: Readonly<Record<NetworkView["transport"], string>> = {
  websocket: "MQTT over WebSocket",
  https: "HTTPS requests, because no WebSocket gets through",
  mqtts: "MQTT with TLS",
  mqtt: "MQTT without TLS",
};

/** Says how the site is connected, or how it was connected last. */
export function networkRows({ network, networkSettings, proxy: issuer }: SiteView): [title: string, text: string][] {
  const rows = {
    transport: network && TRANSPORT[network.transport],
    proxy: network?.failedProxy
      ? `none, because ${network.failedProxy} failed when the site connected`
      : network?.proxy,
    "TLS inspected by": issuer,
    "keep-alive": network && keepaliveText(network.keepalive),
    "signed settings": networkSettings && settingsText(networkSettings),
  };
  return Object.entries(rows).flatMap(([title, text]) => (text ? [[title, text]] : []));
}

const SETTINGS: Readonly<Record<SettingsView["state"], string>> = {
  "in-use": "in use:",
  waiting: "waiting, because",
  "given-up": "given up for now, because",
  "agent-too-old": "not in use, because",
};

export function settingsText({ state, text }: SettingsView): string {
  return `${SETTINGS[state]} ${text}`;
}

function keepaliveText({ seconds, reason, wantedSeconds }: NetworkView["keepalive"]): string {
  const interval = `every ${intervalText(seconds)}`;
  if (wantedSeconds === undefined) return `${interval} (${reason})`;
  const cause = reason === "learned" ? "the network cuts idle connections" : "MQTT allows no more";
  return `${interval} instead of ${intervalText(wantedSeconds)}, because ${cause}`;
}

/** Nothing is rounded, because the interval in use can be just below the wanted one. */
function intervalText(seconds: number): string {
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`;
}

export function reconnectText(everySeconds: number): string {
  return `reconnects about every ${formatDuration(everySeconds)}`;
}

export const RECONNECT_ADVICE =
  "Check the line, and whether the agent restarts. Behind a NAT, an agent before 0.6.0 needs an upgrade or a shorter `keepalive`.";
