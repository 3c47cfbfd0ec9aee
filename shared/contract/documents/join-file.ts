import * as z from "zod/mini";
import { NONE, SETTING_NAMES, settingProblem } from "./network-settings.ts";
import { bundlePattern, dnsLabel, siteId, textPattern, timestamp, userSha256 } from "./schema-types.ts";

/** The HTTPS address of a hub, which serves everything except MQTT. */
export const hubWebAddress = textPattern(
  "must be the address of a hub such as https://hub.example.com",
  /^https:\/\/[^\s/]+$/,
);

const networkSettings = z.partialRecord(z.enum(SETTING_NAMES), z.string()).check(
  z.superRefine((settings, context) => {
    for (const name of SETTING_NAMES) {
      const message = settingProblem(name, settings[name] ?? NONE);
      if (message !== null) context.addIssue({ code: "custom", message, path: [name] });
    }
  }),
);

/**
 * Contains what a new site needs to join a fleet. `skerry join create` writes the file, and the
 * installer puts it on the machine. Its secret only lets a machine ask to join. The signed site
 * record decides what the site may run.
 */
export const joinFile = z.strictObject({
  kind: z.literal("Join/v1"),
  fleet: dnsLabel,
  batch: dnsLabel,
  /** The SHA-256 of the first root document that the site trusts. */
  root: z.strictObject({ digest: userSha256 }),
  hub: z.strictObject({
    url: hubWebAddress,
    /**
     * The pinned certificates, as PEM. Without them, the public certificate authorities are
     * trusted.
     */
    ca: z.optional(z.string()),
  }),
  secret: textPattern("must be the secret that `skerry join create` wrote", /^[\w-]{43}$/),
  until: timestamp,
  /** The only site that may join with this file. */
  site: z.optional(siteId),
  /** The agent gets rights for these bundles. */
  bundles: z.array(bundlePattern).check(z.minLength(1)),
  /**
   * The settings in `agent.yaml` that all sites of the batch share. They include at least
   * `sources`.
   */
  agent: z.record(z.string(), z.json()),
  /** This is written only if there are settings. */
  network: z.optional(networkSettings),
});

export type JoinFile = z.infer<typeof joinFile>;
