import { dirname, join, resolve } from "node:path";
import * as z from "zod/mini";
import { dnsLabel, duration, durationMs, textPattern, userSha256 } from "../shared/contract/documents/schema-types.ts";
import { parsePrivateKey } from "../shared/crypto/ssh-private-key.ts";
import { ed25519ToRaw, type PrivateKey } from "../shared/crypto/ssh-public-key.ts";
import { AppError } from "../shared/errors.ts";
import { resolveConfigPath } from "../shared/files/config-path.ts";
import { readTextFile } from "../shared/files/read-text-file.ts";
import { credentialConflict, credentialKeys, webAddress } from "../shared/http/credential-files.ts";
import { addressProblem } from "../shared/http/source-address.ts";
import { maskPassword } from "../shared/process/mask-password.ts";
import { LOG_LEVELS } from "../shared/process/stdout-log.ts";
import { isHostKey, parseSshAddress } from "../shared/source/ssh-access.ts";
import { readConfigFile } from "../shared/yaml/config-file.ts";
import { alertsConfig } from "./features/alerts/config.ts";
import { GIT_HOSTS } from "./features/commit-status/git-host.ts";
import { loginConfig } from "./people/config.ts";

/**
 * Sets the length of each port's queue of new connections. All sites reconnect within seconds after
 * a restart. The kernel drops the connections that do not fit, and those sites retry with growing
 * delays.
 */
export const LISTEN_BACKLOG = 4_096;

const path = z.string().check(z.minLength(1));
/** With 0, the system picks a free port. */
const port = z.int().check(z.gte(0), z.lte(65_535));
const positiveDuration = duration.check(z.refine((text) => durationMs(text) > 0, "must be longer than 0"));
/** A person who writes `6m` for six months must not lose the history of the fleet. */
const retention = duration.check(
  z.refine((text) => durationMs(text) >= durationMs("1d"), "must be at least 1d, because `m` means minutes"),
);

/** Says where the hub sends commit statuses. */
const status = z.strictObject({
  kind: z.enum(GIT_HOSTS),
  api: webAddress,
  project: textPattern("must be the path of a project as in shops/fleet", /^[\w.-]+(?:\/[\w.-]+)+$/),
  tokenFile: path,
  caFile: z.optional(path),
  /** Statuses link to this address of the hub's web UI. */
  page: z.optional(webAddress),
});

const GIT_ADDRESS =
  "must be an address as in https://example.com/fleet, git@example.com:fleet.git or ssh://git@example.com:22/fleet.git, or an absolute path";
const HOST_KEY = "must be a public key as in `ssh-ed25519 AAAA...`, without a host name";

/** Says where the fleet repository is, and how the hub signs in there. */
const repository = z
  .strictObject({
    git: z.string(GIT_ADDRESS).check(
      z.superRefine((text, context) => {
        if (text.startsWith("/") || parseSshAddress(text) !== null) return;
        const message = /^https?:/.test(text) ? addressProblem(text) : GIT_ADDRESS;
        if (message !== null) context.addIssue({ code: "custom", message });
      }),
    ),
    ...credentialKeys,
    sshKeyFile: z.optional(path),
    hostKeys: z.optional(z.array(z.string(HOST_KEY).check(z.refine(isHostKey, HOST_KEY))).check(z.minLength(1))),
    status: z.optional(status),
  })
  .check(
    z.superRefine((access, context) => {
      const refuse = (message: string, ...at: string[]) => context.addIssue({ code: "custom", message, path: at });
      const given = (...names: (keyof typeof access)[]) => names.filter((name) => access[name] !== undefined);
      const ssh = parseSshAddress(access.git);
      if (access.git.startsWith("/")) {
        for (const key of given("user", "passwordFile", "tokenFile", "caFile", "sshKeyFile", "hostKeys"))
          refuse("is not for a repository in a folder", key);
      } else if (ssh !== null) {
        if (ssh.user === undefined) refuse("an SSH address needs a user, as in git@example.com:fleet.git", "git");
        for (const key of given("user", "passwordFile", "tokenFile", "caFile")) refuse("is only for HTTP(S)", key);
        if (access.sshKeyFile === undefined) refuse("an SSH address needs sshKeyFile, the file with the deploy key");
        if (access.hostKeys === undefined) refuse("an SSH address needs hostKeys, the public keys of the Git server");
      } else if (addressProblem(access.git) === null) {
        for (const key of given("sshKeyFile", "hostKeys")) refuse("is only for an SSH address", key);
        const why = credentialConflict(access);
        if (why !== null) refuse(why);
      }
    }),
  );

const hostName = textPattern(
  "must be a host name in lower case as in hub.example.com, without a port",
  /^[a-z0-9.-]+$/,
);

/** Configures a database server, which hubs on several machines can share. */
const store = z
  .strictObject({
    postgres: textPattern("must be an address as in postgres://user@host/database", /^postgres(?:ql)?:\/\/\S+$/),
    passwordFile: z.optional(path),
    caFile: z.optional(path),
    /** Is true if people back the database up themselves, so that the hub makes no backups. */
    externalBackups: z.optional(z.boolean()),
  })
  .check(
    z.refine(
      ({ postgres, passwordFile }) => passwordFile === undefined || maskPassword(postgres) === postgres,
      "set the password in the address or in passwordFile, not in both",
    ),
  );

/** Configures an external MQTT broker or cluster to which the sites connect. */
const broker = z
  .strictObject({
    url: textPattern("must be an address as in mqtts://broker.example.com:8883", /^mqtts?:\/\/[^\s/]+$/),
    /** This is the hub's own account at the broker. */
    user: z.optional(z.string().check(z.minLength(1))),
    passwordFile: z.optional(path),
    caFile: z.optional(path),
    /** The broker sends this secret when it asks the hub who a site is. */
    tokenFile: z.optional(path),
  })
  .check(
    z.refine(
      ({ user, passwordFile }) => (user === undefined) === (passwordFile === undefined),
      "must have both user and passwordFile, or neither",
    ),
  );

const keys = z.strictObject({
  fleet: dnsLabel,
  dataDir: path,
  /** The hub writes its daily backups here. The default is `backups` in `dataDir`. */
  backupDir: z.optional(path),
  /** By default, the hub uses SQLite in `dataDir`. */
  store: z.optional(store),
  /** The digest is the SHA-256 of the pinned root document. */
  root: z.strictObject({ digest: userSha256 }),
  repository,
  /** Says how often the hub polls the fleet repository. */
  poll: z._default(positiveDuration, "30s"),
  /**
   * Names an OpenSSH ed25519 key without a passphrase, which the root lists in the role `assign`.
   */
  assignKey: path,
  /** Configures the embedded broker's port without TLS. */
  mqtt: z.optional(z.strictObject({ host: z._default(z.string(), "127.0.0.1"), port })),
  broker: z.optional(broker),
  /**
   * Configures the ports for the open internet, where sites must prove who they are and people need
   * a token.
   */
  tls: z.optional(
    z
      .strictObject({
        /** Sites and people reach the hub under these host names. */
        names: z.tuple([hostName], hostName),
        /** If both files are left out, the hub creates a certificate, which the root can pin. */
        certFile: z.optional(path),
        keyFile: z.optional(path),
        /** This port serves the web UI, the API, and MQTT over WebSocket. */
        https: z.strictObject({ host: z._default(z.string(), "::"), port }),
        /** This port serves only MQTT. */
        mqtts: z.optional(z.strictObject({ host: z._default(z.string(), "::"), port })),
      })
      .check(
        z.refine(
          ({ certFile, keyFile }) => (certFile === undefined) === (keyFile === undefined),
          "must have both certFile and keyFile, or neither",
        ),
      ),
  ),
  http: z.prefault(
    z.strictObject({
      host: z._default(z.string(), "127.0.0.1"),
      /** Without a port, the web UI and the API are available only at `tls.https`. */
      port: z.optional(port),
      tokenFile: z.optional(path),
      /** The Git server signs its webhooks with the secret in this file. */
      hookSecretFile: z.optional(path),
      /**
       * Lists further host names of this hub. Other names are refused, which prevents DNS
       * rebinding.
       */
      names: z.optional(z.array(hostName)),
    }),
    {},
  ),
  /** Configures a port for probes and metrics, which a standby opens too. */
  monitoring: z.optional(z.strictObject({ host: z._default(z.string(), "127.0.0.1"), port })),
  /** A standby copies images from this address. By default, it tries the hubs in the root. */
  leaderUrl: z.optional(webAddress),
  alerts: z.optional(alertsConfig),
  login: z.prefault(loginConfig, {}),
  /** Another hub can take over when the leader has not renewed its lease for this long. */
  lease: z._default(positiveDuration, "15s"),
  /** Says how long a site may start an assignment without hearing from the hub again. */
  assignmentsExpire: z._default(positiveDuration, "30d"),
  /** Older runs and versions are deleted unless sites need them. By default, all are kept. */
  retention: z.optional(retention),
  log: z._default(z.enum(LOG_LEVELS), "info"),
});

/** Paths are relative to the folder of the configuration file. */
export const config = keys.check(
  z.check(({ value, issues }) => {
    const { tls, mqtt, broker, http } = value;
    if (tls !== undefined) return;
    const missing = (at: string[], message: string) =>
      issues.push({ code: "custom", input: undefined, path: at, message });
    if (mqtt === undefined && broker === undefined) missing(["mqtt"], "only `tls` or `broker` can replace it");
    if (http.port === undefined) missing(["http", "port"], "only `tls` can replace it");
  }),
);

export type HubConfig = z.infer<typeof config>;

interface Listener {
  host: string;
  port: number;
}

/** Returns the ports without TLS, by their configuration keys. */
export function plainPorts({ mqtt, http }: HubConfig): { mqtt?: Listener; http?: Listener } {
  return { ...(mqtt && { mqtt }), ...(http.port !== undefined && { http: { host: http.host, port: http.port } }) };
}

/** Says how long before the end of its certificate the hub sends an alert. */
export function certificateAlertMs({ alerts }: HubConfig): number {
  return durationMs(alerts?.certificate ?? "0");
}

/** Returns the retention in ms, or undefined if the hub keeps everything. */
export function retentionOf({ retention }: HubConfig): number | undefined {
  return retention === undefined ? undefined : durationMs(retention);
}

export function databaseFile({ dataDir }: Pick<HubConfig, "dataDir">): string {
  return join(dataDir, "hub.db");
}

/**
 * Throws `config` for an unreadable file, and `schema` or `malformed` with the line of an error.
 */
export function readConfig(file: string): HubConfig {
  const folder = dirname(resolve(file));
  const absolute = (key: string, value: unknown) =>
    typeof value === "string" && (key.endsWith("Dir") || namesFile(key)) ? resolveConfigPath(folder, value) : value;
  return JSON.parse(JSON.stringify(readConfigFile(file, config)), absolute) as HubConfig;
}

/** Returns true if this configuration key holds the path of a file, as `http.tokenFile` does. */
export function namesFile(key: string): boolean {
  return key === "assignKey" || key.endsWith("File");
}

/** Throws `config` for an unreadable file, and `key` or `malformed` for another kind of key. */
export function readAssignKey(file: string): PrivateKey {
  const key = parsePrivateKey(
    readTextFile(
      file,
      "the assign key cannot be read",
      "create one with `ssh-keygen -t ed25519 -N ''`, and add it to the root",
    ),
  );
  ed25519ToRaw(key.public);
  return key;
}

/**
 * Reads a token or secret. Throws `config` if the file is unreadable or has fewer than 16
 * characters.
 */
export function readToken(file: string): string {
  const text = readTextFile(file, "the token or secret cannot be read", "write a long random text into the file");
  const token = text.trim();
  if (token.length >= 16) return token;
  throw new AppError("config", `the token or secret is too short: ${token.length} characters`, {
    where: file,
    fix: "use at least 16, for example from `openssl rand -hex 16`",
  });
}
