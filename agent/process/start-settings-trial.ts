import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { NetworkSettings } from "../../shared/contract/documents/network-settings.ts";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { readCredentials } from "../../shared/http/credential-files.ts";
import { splitCredentials } from "../../shared/http/source-address.ts";
import type { AgentConfig } from "../config.ts";
import { findLostServer, type Server } from "../network/lost-server.ts";
import { installedSettings } from "../network/network-variables.ts";
import { parseHistory, type SealedSettings, unsealSettings } from "../network/settings-history.ts";
import { SettingsTrial, type SettingsTrialDeps } from "../network/settings-trial.ts";
import type { HubAccess } from "./hub-access.ts";
import type { Site } from "./site.ts";

export interface TrialParts {
  config: AgentConfig;
  site: Site;
  hub: HubAccess;
  /** Polls the sources at once. */
  pull(): void;
}

const INTERVAL_MS = { least: 1_000, most: 60_000 };

/** Connects the trial of network settings to the agent. `stored` is the text of the history. */
export function startSettingsTrial(
  stored: string | undefined,
  { config, site, hub, pull }: TrialParts,
  events: Pick<SettingsTrialDeps, "save" | "onReport">,
): SettingsTrial {
  const { connector, boxKey } = site;
  const unseal = (sealed: SealedSettings): NetworkSettings => unsealSettings(sealed, config.site, boxKey.identity);
  const withInstalled = (signed: NetworkSettings): NetworkSettings => ({
    ...installedSettings(config, process.env),
    ...signed,
  });
  const connectWith = (settings: NetworkSettings): void => {
    connector.use(withInstalled(settings));
    hub.reopen();
    // If the hub has moved, only a source has the root that names its new address.
    pull();
  };
  let history = parseHistory(stored);
  try {
    // The connector lacks these settings if they come from the backup.
    const used = unseal(history.used);
    if (!equalJson(withInstalled(used), connector.settings)) connectWith(used);
  } catch {
    // The values are sealed for a key that the site has lost.
    history = { ...history, used: {} };
  }
  return new SettingsTrial(history, {
    ...site,
    ...events,
    intervalMs: Math.max(INTERVAL_MS.least, Math.min(INTERVAL_MS.most, durationMs(config.reconnect.atMost))),
    unseal,
    connectWith,
    progress: () => hub.progress(),
    findLostServer: (settings, signal) => {
      const servers = [...hub.webAddresses(), ...sourceServers(config)];
      return findLostServer(
        servers,
        { present: connector, next: connector.withoutFallback(withInstalled(settings)) },
        signal,
      );
    },
  });
}

function sourceServers({ sources }: AgentConfig): Server[] {
  return sources.flatMap(({ git, mirror, caFile }) => {
    const address = git ?? mirror;
    if (address === undefined || address === "hub") return [];
    return [{ url: splitCredentials(address).url, ...readCredentials({ caFile }) }];
  });
}
