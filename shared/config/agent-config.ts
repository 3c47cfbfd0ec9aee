import * as z from "zod/mini";
import { hubWebAddress } from "../contract/documents/join-file.ts";
import { dnsLabel, duration, siteId, textPattern, userSha256 } from "../contract/documents/schema-types.ts";
import { ownerSettings } from "../contract/messages/owner.ts";
import { credentialConflict, credentialKeys, webAddress } from "../http/credential-files.ts";
import { addressProblem, looksLikeAddress } from "../http/source-address.ts";
import { LOG_LEVELS } from "../process/stdout-log.ts";

/** With this value, each transport uses its usual interval, which can be shorter. */
export const DEFAULT_KEEPALIVE = "60s";

const hostPort = textPattern(
  "must be an address and a port as in 127.0.0.1:9464, or 0.0.0.0:9464 for all addresses of this machine",
  /^(?:[^\s:/]+|\[[0-9a-fA-F:]+\]):\d{1,5}$/,
);

const apiServer = textPattern("must be the address of an API server as in https://10.0.0.1:6443", /^\s*https?:/i);

const path = z.string().check(z.minLength(1));

const bytes = textPattern("must be a number of bytes as in 50kB, 200MB or 1.5GB", /^[1-9]\d{0,5}(?:\.\d+)?[kMG]B$/);

/** A mirror is either `hub` or the address of a web server. */
function checkMirror(text: string, context: { addIssue(issue: { code: "custom"; message: string }): void }): void {
  const message = text === "hub" ? null : addressProblem(text);
  if (message !== null) context.addIssue({ code: "custom", message });
}

const source = z
  .strictObject({
    /**
     * A source has exactly one of `git`, `mirror` and `directory`. `mirror` is `hub` or a web
     * server with the files of a mirror, and `directory` is a folder with these files.
     */
    git: z.optional(webAddress),
    mirror: z.optional(z.string().check(z.superRefine(checkMirror))),
    directory: z.optional(
      path.check(z.refine((text) => !looksLikeAddress(text), "must be a folder; use `git` or `mirror` for an address")),
    ),
    ...credentialKeys,
  })
  .check(
    z.superRefine((value, context) => {
      const { git, mirror, directory, ...access } = value;
      const places = [git, mirror, directory].filter((place) => place !== undefined);
      const hasAccess = Object.values(access).some((option) => option !== undefined);
      const message =
        places.length !== 1
          ? "must have exactly one of git, mirror, directory"
          : directory !== undefined && hasAccess
            ? "a directory has no credentials and no caFile"
            : mirror === "hub" && hasAccess
              ? "the site opens the mirror of its hub with its own key; `hub.caFile` names another CA"
              : credentialConflict(access);
      if (message !== null) context.addIssue({ code: "custom", message });
    }),
  );

const keys = z.strictObject({
  fleet: dnsLabel,
  site: siteId,
  /** The folder for all data of the agent. */
  dataDir: path,
  /** SHA-256 of the first root document that this site trusts. */
  root: z.strictObject({ digest: userSha256 }),
  /**
   * The agent asks the sources in this order. It asks the next source if one fails or lacks
   * something.
   */
  sources: z.array(source).check(z.minLength(1)),
  poll: z._default(duration, "5m"),
  /** Limits for downloads of images from a mirror. */
  images: z.optional(z.strictObject({ perSecond: z.optional(bytes), perDay: z.optional(bytes) })),
  /** The default is the service account of the pod. */
  kube: z._default(
    z.union(
      [
        z.strictObject({ kubeconfig: path, context: z.optional(z.string().check(z.minLength(1))) }),
        z.strictObject({ server: z.optional(apiServer), tokenFile: z.optional(path), caFile: z.optional(path) }),
      ],
      "must be { kubeconfig }, or { server, tokenFile, caFile }",
    ),
    {},
  ),
  /**
   * Overrides the hub's address from the root, or adds to its certificates, for example behind a
   * tunnel or a proxy that inspects TLS.
   */
  hub: z.optional(
    z
      .strictObject({
        url: z.optional(textPattern("must be the address of a hub as in mqtts://hub.example.com:443", /^mqtts?:\/\//)),
        caFile: z.optional(path),
      })
      .check(z.refine(({ url, caFile }) => (url ?? caFile) !== undefined, "must have url, caFile, or both")),
  ),
  /** The site has no hub, and runs the newest version that is meant for it. */
  adopt: z.optional(z.literal("always")),
  /** The site is held as long as this file exists. The default is `hold` in the data folder. */
  hold: z.optional(z.strictObject({ file: path })),
  /** The owner of the site decides when something new starts. */
  owner: z.optional(ownerSettings),
  /** The address of the status page. */
  page: z._default(
    z.union(
      [z.literal("none"), z.strictObject({ listen: hostPort })],
      "must be an address as in { listen: 127.0.0.1:9464 }, or none",
    ),
    { listen: "127.0.0.1:9464" },
  ),
  reconnect: z._default(
    z.strictObject({
      /** The first attempt has a random delay of up to this time. */
      within: z._default(duration, "10s"),
      /** The longest delay between attempts. */
      atMost: z._default(duration, "1m"),
    }),
    { within: "10s", atMost: "1m" },
  ),
  keepalive: z._default(duration, DEFAULT_KEEPALIVE),
  clock: z._default(
    z.strictObject({
      /**
       * This file exists while the clock is synchronised. The default is the file of
       * `systemd-timesyncd`.
       */
      syncedFile: z._default(path, "/run/systemd/timesync/synchronized"),
    }),
    { syncedFile: "/run/systemd/timesync/synchronized" },
  ),
  /** `plain` messages can be read with `mosquitto_sub`. Both kinds are signed. */
  wire: z._default(z.enum(["plain", "deflate"]), "deflate"),
  log: z._default(z.enum(LOG_LEVELS), "info"),
  /**
   * The machine first asks a hub to become a site. The value is either the address of the hub or
   * the path of a join file, which also provides `fleet`, `root`, `sources` and other keys.
   */
  join: z.optional(
    z.union(
      [path, z.strictObject({ url: hubWebAddress, caFile: z.optional(path) })],
      "must be the path of a join file, or { url, caFile }",
    ),
  ),
});

const hubOrAdopt = z.refine<{ adopt?: unknown; hub?: unknown }>(
  ({ adopt, hub }) => adopt === undefined || hub === undefined,
  "`adopt: always` is for sites without a hub: remove `adopt` or `hub`",
);

/**
 * The configuration file of an agent. Unknown keys are refused. Paths are relative to the folder of
 * the file.
 */
export const agentConfig = keys.check(hubOrAdopt);

/** A join file and the configuration file that names it each have only some of the keys. */
export const partialAgentConfig = z.partial(keys).check(hubOrAdopt);
