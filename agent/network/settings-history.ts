/** A site remembers which signed network settings have worked. The values stay sealed. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import {
  AS_INSTALLED,
  isNetworkSetting,
  NETWORK_BUNDLE,
  NETWORK_VARIABLES,
  type NetworkSettings,
  SETTING_NAMES,
  settingProblem,
  settingsId,
} from "../../shared/contract/documents/network-settings.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sealedValue, sealedValuesOf } from "../../shared/contract/documents/site-secrets.ts";
import { type AgeIdentity, parseAgeIdentity } from "../../shared/crypto/age-key.ts";
import { openValue } from "../../shared/crypto/sealed-value.ts";
import { AppError } from "../../shared/errors.ts";
import { readHistoryText } from "./history-file.ts";

/** Without any values, these are the settings of the installation. */
const sealedSettings = z.record(z.string(), sealedValue);
export type SealedSettings = z.infer<typeof sealedSettings>;

const settingsHistory = z.object({
  /** The number of the site record that brought `wanted`. */
  record: z.int(),
  wanted: sealedSettings,
  /** The site starts with these settings. The hub has answered with them. */
  used: sealedSettings,
  /** Other routes that have worked, the newest first. */
  earlier: z.array(sealedSettings),
});
export type SettingsHistory = z.infer<typeof settingsHistory>;

const EARLIER_KEPT = 2;

/** A missing or damaged text gives the history of a site that has never had signed settings. */
export function parseHistory(text: string | undefined): SettingsHistory {
  try {
    return settingsHistory.parse(JSON.parse(text ?? ""));
  } catch {
    return { record: 0, wanted: {}, used: {}, earlier: [] };
  }
}

/** After the loss of a disk, a source may offer an older record, which changes nothing. */
export function withRecord(history: SettingsHistory, record: Pick<SiteRecord, "number" | "values">): SettingsHistory {
  const values = Object.entries(sealedValuesOf(record, NETWORK_BUNDLE));
  const wanted = Object.fromEntries(values.filter(([name]) => isNetworkSetting(NETWORK_BUNDLE, name)));
  return record.number > history.record ? { ...history, record: record.number, wanted } : history;
}

export function withUsed(history: SettingsHistory, used: SealedSettings): SettingsHistory {
  // The installation's route needs no place, because it is always an alternative.
  const earlier = otherRoutes([history.used, ...history.earlier], [used, {}]);
  return { ...history, used, earlier: earlier.slice(0, EARLIER_KEPT) };
}

/** Returns what a site tries, in this order, if the hub does not answer with its used settings. */
export function alternatives({ wanted, used, earlier }: SettingsHistory): SealedSettings[] {
  return otherRoutes([wanted, ...earlier, {}], [used]);
}

/** Identifies the settings apart from the keep-alive, which does not decide what a site reaches. */
export function routeOf(settings: SealedSettings): string {
  const { [NETWORK_VARIABLES.keepalive]: _, ...route } = settings;
  return settingsId(route);
}

function otherRoutes(all: readonly SealedSettings[], known: readonly SealedSettings[]): SealedSettings[] {
  return all.filter((each, index) => ![...known, ...all.slice(0, index)].map(routeOf).includes(routeOf(each)));
}

/** Throws what `openValue` throws, and `config` for an invalid value. */
export function unsealSettings(settings: SealedSettings, site: string, box: AgeIdentity): NetworkSettings {
  const entries = SETTING_NAMES.flatMap((setting) => {
    const name = NETWORK_VARIABLES[setting];
    const sealed = settings[name]?.sealed;
    const value = sealed === undefined ? AS_INSTALLED : openValue(sealed, { site, bundle: NETWORK_BUNDLE, name }, box);
    if (value === AS_INSTALLED) return [];
    const problem = settingProblem(setting, value);
    if (problem !== null) throw new AppError("config", `${name} ${problem}`);
    return [[setting, value] as const];
  });
  return Object.fromEntries(entries);
}

/** A site that cannot read its settings starts with those of its installation. */
export function readUsedSettings(dataDir: string, site: string): NetworkSettings {
  try {
    const box = parseAgeIdentity(readFileSync(join(dataDir, "box.key"), "utf8"));
    return unsealSettings(parseHistory(readHistoryText(dataDir)).used, site, box);
  } catch {
    return {};
  }
}
