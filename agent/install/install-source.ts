import { type JoinFile, joinFile as joinFileSchema } from "../../shared/contract/documents/join-file.ts";
import type { NetworkSettings } from "../../shared/contract/documents/network-settings.ts";
import { webAddressOf } from "../../shared/contract/documents/root.ts";
import { dnsLabel, formatTimestamp, siteId, userSha256 } from "../../shared/contract/documents/schema-types.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { fromRelay } from "../../shared/contract/messages/relayed-documents.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { explainFailure } from "../../shared/http/explain-failure.ts";
import { HttpClient } from "../../shared/http/http-client.ts";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import type { Source } from "../../shared/source/source.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { extendRootChain } from "../../shared/verify/root-chain.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import {
  CA_VARIABLE,
  installedSettings,
  type NetworkVariables,
  namesProxy,
  overridden,
  variablesOf,
} from "../network/network-variables.ts";
import { SiteConnector } from "../network/site-connector.ts";
import { requestRoots } from "../sources/request-roots.ts";
import type { AgentFiles } from "./agent-objects.ts";
import { givenVariables } from "./network-objects.ts";

/** The installer needs either `join` or all of the other options. */
export interface SourceOptions {
  join?: string;
  hub?: string;
  fleet?: string;
  root?: string;
  site?: string;
  /** With a USB drive, the installer does not ask the hub. */
  drive?: Source | undefined;
}

export interface InstallSource {
  hub: string;
  /** This is null without a join file. */
  batch: string | null;
  /** The site that the machine asks to be. */
  site: string | null;
  files: AgentFiles;
  /** The network settings that the installer was given. */
  variables: NetworkVariables;
  connector: Connector;
  /** Says why the agent would not trust the given proxy, unless it gets a CA from elsewhere. */
  distrust: AppError | null;
  /** The newest root that the hub has. */
  root: TrustedRoot;
  /** The names or patterns of the bundles for which the agent gets permissions. */
  bundles: readonly string[];
}

type Reached = Pick<InstallSource, "root" | "variables" | "connector" | "distrust">;

/**
 * These settings apply in a Pod. The status page listens on all addresses, because a Service and
 * the kubelet's probes must reach it.
 */
const IN_POD = { dataDir: "/var/lib/skerry", page: { listen: "0.0.0.0:9464" } };

/** The network settings that the installer has besides those of the join file. */
export interface KnownNetwork {
  options: NetworkSettings;
  env: ProxyEnv;
  /** The variables of an earlier installation. */
  stored: NetworkVariables;
  /** The signed settings that the agent uses. They take precedence over its variables. */
  signed: NetworkSettings;
}

/** Throws `usage`, what `readYaml` throws, and what `fetchRoot` throws. */
export async function openInstallSource(options: SourceOptions, network: KnownNetwork): Promise<InstallSource> {
  const { join } = options;
  if (join === undefined) return await withoutJoinFile(options, network);
  if ([options.hub, options.fleet, options.root, options.site].some((value) => value !== undefined))
    throw new AppError("usage", "--join already says hub, fleet, root and site: leave out those options");
  const { file, text, variables } = splitJoinFile(join, network);
  const { hub, root, bundles, batch, site } = file;
  return {
    hub: hub.url,
    batch,
    site: site ?? null,
    files: { config: { "agent.yaml": yaml({ join: "join.yaml", ...IN_POD }) }, joinFile: text },
    ...(await findRoot(hub.url, root.digest, variables, { ...network, drive: options.drive })),
    bundles,
  };
}

/**
 * Moves the network settings of a join file into variables. The returned text lacks them, so that
 * a later `install` can change them in one place.
 */
export function splitJoinFile(
  path: string,
  { options, env }: Pick<KnownNetwork, "options" | "env">,
): { file: JoinFile; text: string; variables: NetworkVariables } {
  const text = readTextFile(path, "the join file cannot be read", "copy the file of `skerry join create` here");
  const { network, ...file } = readYaml(text, path, joinFileSchema);
  return { file, text: network === undefined ? text : yaml(file), variables: givenVariables(options, env, network) };
}

async function findRoot(
  hub: string,
  digest: string,
  variables: NetworkVariables,
  { drive, ...known }: KnownNetwork & Pick<SourceOptions, "drive">,
): Promise<Reached> {
  if (drive === undefined) return await reachHub(hub, digest, variables, known);
  const roots = await drive.roots((await drive.heads()).get("trust") ?? "trust@0", 0);
  const connector = new SiteConnector(overridden(known.stored, variables));
  return { root: newestRoot(roots, digest), variables, connector, distrust: null };
}

/**
 * Connects as the agent does, unless the installer was given a new proxy. If the signed settings
 * fail, the settings of the installation are tried too, as the agent would try them.
 */
async function reachHub(
  hub: string,
  digest: string,
  variables: NetworkVariables,
  known: KnownNetwork,
): Promise<Reached> {
  const { stored, signed } = known;
  const env = overridden(stored, variables);
  const asInstalled = () => reachHubWith(hub, digest, variables, env);
  const changed = Object.fromEntries(Object.entries(variables).filter(([name, value]) => stored[name] !== value));
  if (Object.keys(signed).length === 0 || namesProxy(changed)) return await asInstalled();
  const asSigned = overridden(overridden(env, variablesOf(signed)), changed);
  try {
    return { ...(await reachHubWith(hub, digest, changed, asSigned)), variables };
  } catch (error) {
    return await asInstalled().catch(() => Promise.reject(error));
  }
}

const SUDO_DROPS_PROXY =
  "If this network needs a proxy, give it with --proxy, because sudo does not pass on HTTPS_PROXY";

/** A given proxy or CA must lead to the hub, so that a wrong one never replaces one that works. */
async function reachHubWith(hub: string, digest: string, variables: NetworkVariables, env: ProxyEnv): Promise<Reached> {
  const settings = installedSettings({}, env);
  const connector = namesProxy(variables)
    ? new SiteConnector(env).withoutFallback(settings)
    : new SiteConnector(env, {}, settings);
  try {
    const root = await fetchRoot(hub, digest, connector);
    const hasCa = CA_VARIABLE in variables;
    const distrust = hasCa || namesProxy(variables) ? await checkTrust(hub, root, connector) : null;
    if (hasCa && distrust !== null) throw distrust;
    return { root, variables, connector, distrust };
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== "unreachable") throw cause;
    const { message, fix } = explainFailure(cause, new URL(hub).host, formatTimestamp(systemClock.now()));
    const lostProxy = process.env["SUDO_USER"] !== undefined && connector.proxyFor(new URL(hub)) === null;
    const details = { where: hub, fix: lostProxy ? `${fix}. ${SUDO_DROPS_PROXY}` : fix, cause };
    throw new AppError(cause.code, `cannot get the root from the hub: ${message}`, details);
  }
}

async function checkTrust(hub: string, { document }: TrustedRoot, connector: Connector): Promise<AppError | null> {
  const pins = document.hubs.find((each) => webAddressOf(each) === hub)?.ca;
  if (pins === undefined) return null;
  try {
    (await connector.connect(new URL(hub), { pins, silenceMs: SILENCE_MS })).socket.destroy();
    return null;
  } catch (cause) {
    return new AppError("config", `the agent would not trust the hub with these settings: ${messageOf(cause)}`, {
      where: hub,
      fix: "give the certificate authority of this network's proxy with --ca FILE",
      cause,
    });
  }
}

async function withoutJoinFile(
  { hub, fleet, root, site, drive }: SourceOptions,
  network: KnownNetwork,
): Promise<InstallSource> {
  if (hub === undefined || fleet === undefined || root === undefined || site === undefined) {
    const options = { "--hub URL": hub, "--fleet NAME": fleet, "--root DIGEST": root, "--site ID": site };
    const missing = Object.entries(options).flatMap(([option, value]) => (value === undefined ? option : []));
    throw new AppError("usage", "the installer does not know enough about the fleet", {
      fix: `give --join FILE, or add ${missing.join(" ")} (see \`skerry root show\`)`,
    });
  }
  validate(dnsLabel, fleet, "--fleet");
  validate(siteId, site, "--site");
  const digest = validate(userSha256, root, "--root");
  if (!URL.canParse(hub) || !/^https?:$/.test(new URL(hub).protocol))
    throw new AppError("usage", `--hub ${hub} is no address such as https://hub.example.com`);
  const url = new URL(hub).origin;
  const reached = await findRoot(url, digest, givenVariables(network.options, network.env), { ...network, drive });
  const { document } = reached.root;
  if (document.fleet !== fleet) throw new AppError("fleet", `this root is of fleet ${document.fleet}, not ${fleet}`);
  const ca = document.hubs.find((each) => webAddressOf(each) === url)?.ca ?? "";
  const join = { url, ...(ca !== "" && { caFile: "hub.pem" }) };
  const config = { fleet, site, root: { digest }, sources: [{ mirror: "hub" }], join, ...IN_POD };
  return {
    hub: url,
    batch: null,
    site,
    files: {
      config: { "agent.yaml": yaml(config), ...(ca !== "" && { "hub.pem": ca }) },
      joinFile: null,
    },
    ...reached,
    bundles: ["*"],
  };
}

/** The values are written as JSON, which is valid YAML. */
function yaml(config: object): string {
  return Object.entries(config)
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join("");
}

const SILENCE_MS = 30_000;

/**
 * Fetches the hub's newest root, and verifies the chain from the root with this digest. So the
 * server's certificate need not be trusted, and may be one that only the root names.
 */
async function fetchRoot(hub: string, digest: string, connector: Connector): Promise<TrustedRoot> {
  const client = new HttpClient({ url: hub, pins: null, connector, idleTimeoutMs: SILENCE_MS });
  try {
    const { roots } = await requestRoots(client, hub);
    return newestRoot(roots.map(fromRelay), digest);
  } finally {
    client.close();
  }
}

function newestRoot(roots: readonly SignedDocument[], digest: string): TrustedRoot {
  const { newRoots, refused } = extendRootChain(new Map(), roots, digest);
  const newest = newRoots.at(-1)?.root;
  if (refused !== null || newest === undefined) throw refused ?? new AppError("root-chain", "there is no root");
  return newest;
}
