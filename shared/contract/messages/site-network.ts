import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { positiveInteger } from "../documents/schema-types.ts";

/** `https` is the last resort, in which plain HTTPS requests carry the MQTT packets. */
export const TRANSPORTS = ["websocket", "https", "mqtts", "mqtt"] as const;
export type TransportName = (typeof TRANSPORTS)[number];

/** `learned` means that the network has cut connections that were idle for longer. */
export const KEEPALIVE_REASONS = ["default", "configured", "learned"] as const;

export const MAX_SETTINGS_TEXT = 300;

/** Says what became of the signed network settings with this `settingsId`. */
const settingsReport = z.object({
  id: z.string().check(z.maxLength(64)),
  state: openEnum(["in-use", "given-up"]),
  /** Describes settings that are in use, or says why they were given up. */
  text: z.string().check(z.maxLength(MAX_SETTINGS_TEXT)),
});
export type SettingsReport = z.infer<typeof settingsReport>;

/** Says how a site is connected to its hub. */
export const siteNetwork = z.object({
  transport: openEnum(TRANSPORTS),
  /** The `host:port` of the proxy that the connection goes through. It never has a password. */
  proxy: z.optional(z.string().check(z.maxLength(300))),
  /** The same for a proxy that failed, so that the site has connected without it. */
  failedProxy: z.optional(z.string().check(z.maxLength(300))),
  /** Says why that proxy failed. */
  proxyProblem: z.optional(z.string().check(z.maxLength(MAX_SETTINGS_TEXT))),
  keepalive: z.object({
    seconds: positiveInteger,
    reason: openEnum(KEEPALIVE_REASONS),
    /** The default or configured interval, if the site has to use a shorter one. */
    wantedSeconds: z.optional(positiveInteger),
  }),
  settings: z.optional(settingsReport),
});
export type SiteNetwork = z.infer<typeof siteNetwork>;
