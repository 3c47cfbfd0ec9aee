import { duration, durationMs } from "./schema-types.ts";
import type { SealedValue } from "./site-secrets.ts";

/**
 * Signed network settings are secret variables under this bundle name, which any site can
 * get. So they are sealed, selected and signed like other secret values.
 */
export const NETWORK_BUNDLE = "skerry-network";

/** Maps each setting to the name of its secret variable. */
export const NETWORK_VARIABLES = {
  proxy: "SKERRY_SITE_PROXY",
  noProxy: "SKERRY_SITE_NO_PROXY",
  ca: "SKERRY_SITE_CA",
  keepalive: "SKERRY_SITE_KEEPALIVE",
} as const;
export type SettingName = keyof typeof NETWORK_VARIABLES;
export const SETTING_NAMES = Object.keys(NETWORK_VARIABLES) as readonly SettingName[];

/** A fleet may have a real bundle with the same name, whose own variables are not settings. */
export function isNetworkSetting(bundle: string, name: string): boolean {
  return bundle === NETWORK_BUNDLE && Object.values<string>(NETWORK_VARIABLES).includes(name);
}

/**
 * Says how a site reaches its hub. `proxy` is a URL that may contain a password, and `ca` has
 * certificates in PEM. A setting that is left out keeps the value that it had before, and `NONE`
 * switches it off. Command-line options, environment variables and sealed values are converted to
 * this type where they are read.
 */
export type NetworkSettings = Readonly<Partial<Record<SettingName, string>>>;

/** This value switches a setting off. */
export const NONE = "none";
/** In signed settings, this value stands for the one that the site was installed with. */
export const AS_INSTALLED = "installed";

const KEEPALIVE_MIN_MS = 5_000;
/** A connection that has died unnoticed can keep a correction from the site for this long. */
const KEEPALIVE_MAX_MS = 3_600_000;
/** A site decrypts only values of limited size. */
const MAX_LENGTH = 11_000;
const CERTIFICATES = /^(?:-----BEGIN CERTIFICATE-----[\sA-Za-z0-9+/=]+-----END CERTIFICATE-----\s*)+$/;

const RULES: Readonly<Record<SettingName, readonly [isValid: (value: string) => boolean, problem: string]>> = {
  proxy: [
    (value) => /^https?:\/\/[^\s/?#]+\/?$/.test(value) && URL.canParse(value.replace(/\/\/.*@/, "//")),
    "must be the address of an HTTP proxy, as in http://proxy.example.com:3128",
  ],
  noProxy: [(value) => /^[\w.*:/[\], -]+$/.test(value), "must be a list such as git.example.com,10.0.0.0/8"],
  ca: [(value) => CERTIFICATES.test(value), "must be certificates in PEM"],
  keepalive: [
    (value) =>
      duration.safeParse(value).success &&
      durationMs(value) >= KEEPALIVE_MIN_MS &&
      durationMs(value) <= KEEPALIVE_MAX_MS,
    "must be a duration between 5s and 1h",
  ],
};

/** Returns null if the value is valid. The text never quotes it, because it may have a password. */
export function settingProblem(name: SettingName, value: string): string | null {
  if (value.length > MAX_LENGTH) return `must have at most ${MAX_LENGTH} characters`;
  const [isValid, problem] = RULES[name];
  return value === NONE || isValid(value) ? null : problem;
}

/** Identifies signed settings for hub and site. It is empty if there are none. */
export function settingsId(values: Readonly<Record<string, SealedValue>>): string {
  return SETTING_NAMES.flatMap((name) => values[NETWORK_VARIABLES[name]]?.entry.slice(0, 8) ?? []).join("");
}

/** Returns a text such as `proxy proxy.example.com:3128, keep-alive 20s`, without any login. */
export function describeSettings({ proxy, noProxy, ca, keepalive }: NetworkSettings): string {
  const parts = [
    proxy && (proxy === NONE ? "no proxy" : `proxy ${proxy.replace(/^.*(?:@|:\/\/)|\/$/gs, "")}`),
    noProxy && (noProxy === NONE ? "no exceptions from the proxy" : `no proxy for ${noProxy}`),
    ca && (ca === NONE ? "no additional CA" : "an additional CA"),
    keepalive && (keepalive === NONE ? "automatic keep-alive" : `keep-alive ${keepalive}`),
  ];
  return parts.filter(Boolean).join(", ") || "the settings of the installation";
}
