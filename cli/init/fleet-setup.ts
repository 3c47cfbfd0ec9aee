import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { AgentRights } from "../../shared/contract/documents/root.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { addressProblem, httpsAddressOf } from "../../shared/http/source-address.ts";
import { parseSshAddress } from "../../shared/source/ssh-access.ts";
import { combineErrors } from "../build/error-list.ts";
import { repositoryName, type WorkTree } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { type GitAccess, sshAccess } from "./ssh-settings.ts";

/** Holds the options that people give for a new fleet. */
export interface SetupOptions {
  hub?: string;
  fleet?: string;
  rights?: AgentRights;
  git?: string;
  gitTokenFile?: string;
}

/** Holds all settings of a new fleet, with the defaults filled in. */
export interface FleetSetup extends GitAccess {
  fleet: string;
  hub: HubAddress;
  rights: AgentRights;
}

interface HubAddress {
  host: string;
  port: number;
}

/** The default is not 443, because only root may listen there and k3s uses it for its ingress. */
const DEFAULT_PORT = 8443;

export const RIGHTS_EXPLAINED: Readonly<Record<AgentRights, readonly string[]>> = {
  follow: [
    "Each agent grants itself the rights that a new root asks for, without a command at the site.",
    "For this it is as powerful as cluster-admin: the root key controls the cluster of every site.",
  ],
  fixed: [
    "Each agent keeps the rights that it got when it was installed.",
    "A new namespace or kind needs `skerry-agent install` at each site again.",
  ],
};

export const DEPLOY_KEY = "deploy-key";

/**
 * `former` is how an earlier hub read the repository, and applies unless the options say otherwise.
 * Throws `usage` for all wrong options at once.
 */
export async function fleetSetup(options: SetupOptions, tree: WorkTree, former?: GitAccess): Promise<FleetSetup> {
  const { origin } = tree;
  const { fleet = repositoryName(origin).split("/").at(-1)?.toLowerCase() ?? "", rights = "follow" } = options;
  const hub = parseHubAddress(options.hub ?? "");
  const errors: AppError[] = [];
  const refuse = (message: string, fix: string) => errors.push(new AppError("usage", message, { fix }));
  if (hub === null) {
    refuse(
      options.hub === undefined ? "the hub has no address" : `--hub ${options.hub} is not a host name or IPv4 address`,
      `add --hub HOST or --hub HOST:PORT, by which the sites reach the hub; the default port is ${DEFAULT_PORT}`,
    );
  }
  if (!dnsLabel.safeParse(fleet).success) {
    refuse(`${fleet} is not the name of a fleet`, "add --fleet NAME, with lower-case letters, digits and `-`");
  }
  const access = await gitAccess(options, tree, former);
  if (access instanceof AppError) throw combineErrors([...errors, access]);
  if (hub === null || errors.length > 0) throw combineErrors(errors);
  return { fleet, hub, rights, ...access };
}

/**
 * An SSH address is converted to HTTPS if there is a token, or if no host key can be pinned.
 * Scripts rely on this, because `init` always converted the address up to release 0.4.0.
 */
async function gitAccess(
  options: SetupOptions,
  { folder, origin }: WorkTree,
  former?: GitAccess,
): Promise<GitAccess | AppError> {
  const named = options.git ?? former?.git;
  const overHttps = httpsAddressOf(named ?? origin);
  if (options.gitTokenFile === undefined) {
    if (options.git === undefined && former?.hostKeys !== undefined) return former;
    const local = localPath(named ?? origin, folder);
    if (local !== null) return { git: local };
    // `origin` lacks the user of an `ssh://` address.
    const whole =
      named ?? (origin.startsWith("ssh:") ? await gitText(folder, ["remote", "get-url", "origin"]) : origin);
    const address = parseSshAddress(whole);
    if (address !== null) {
      const access = await sshAccess(folder, address);
      if (!(access instanceof AppError) || overHttps === null) return access;
      const cure = "For SSH, set `git`, `sshKeyFile` and `hostKeys` under `repository` in hub.yaml";
      return {
        git: overHttps,
        warning: `the hub reads over HTTPS without a token, because ${access.message}. ${cure}`,
      };
    }
  }
  const git = overHttps ?? named ?? origin;
  if (addressProblem(git) === null && URL.canParse(git) && new URL(git).username + new URL(git).password === "") {
    return { git };
  }
  const message = `the hub cannot read the fleet repository at ${named === undefined ? "the address of origin" : "this address"}`;
  return new AppError("usage", message, {
    fix: "add --git with its SSH address, or its HTTPS address without a user or password; for a token, add --git-token-file",
  });
}

/** Returns the absolute path of a repository on this machine, or null for any other address. */
function localPath(address: string, workTree: string): string | null {
  if (!/^(?:file:\/\/|\.{0,2})\//.test(address)) return null;
  const path = address.startsWith("file:") ? fileURLToPath(address) : resolve(workTree, address);
  // A hub does not run on Windows, so it could not read a path with a drive letter.
  return path.startsWith("/") ? path : null;
}

/** Parses `HOST`, `HOST:PORT`, or a URL as a browser shows it. Returns null for anything else. */
export function parseHubAddress(text: string): HubAddress | null {
  const [, scheme, host, port] = /^(https:\/\/)?([a-z0-9][a-z0-9.-]*)(?::(\d+))?\/?$/.exec(text.toLowerCase()) ?? [];
  const number = Number(port ?? (scheme === undefined ? DEFAULT_PORT : 443));
  return host === undefined || number < 1 || number > 65_535 ? null : { host, port: number };
}

/** Returns the hub's URL in the form that the root uses. */
export function hubUrl({ host, port }: HubAddress): string {
  return `mqtts://${host}:${port}`;
}

/** Returns the draft of the first root. */
export function rootYaml({ fleet, hub, rights }: FleetSetup): string {
  return `# Who may sign what. After a change: skerry root rotate --from root.yaml, skerry root sign, skerry publish
fleet: ${JSON.stringify(fleet)}
keys:
  root: keys/root.pub
  site: keys/site.pub
  release: keys/release.pub # for the delegations in \`bundles\`
  hub: keys/hub.pub
roles:
  root: { keys: [root], threshold: 1 } # signs the next root
  site: { keys: [site], threshold: 1 } # says who a site is
  assign: { keys: [hub], threshold: 1 } # tells sites which version to run
hubs:
  - { url: "${hubUrl(hub)}", ca: keys/hub.crt }
${RIGHTS_EXPLAINED[rights].map((line) => `# ${line}`).join("\n")}
rights: ${rights}
# Who signs which bundles, and for which namespaces. \`skerry bundle add\` adds a delegation.
bundles: []
`;
}

/**
 * `digest` is the first root's digest. The paths are relative, so that the folder can move to
 * another machine.
 */
export function hubYaml({ fleet, hub, git, hostKeys }: FleetSetup, digest: string, hasGitToken: boolean): string {
  const login =
    hostKeys === undefined
      ? [hasGitToken ? "tokenFile: git-token" : "# tokenFile: git-token # for a private repository"]
      : [`sshKeyFile: ${DEPLOY_KEY}`, "hostKeys:", ...hostKeys.map((key) => `  - ${key}`)];
  // A trial on a laptop must not open a port to the network around it.
  const host = hub.host === "127.0.0.1" && git.startsWith("/") ? `host: ${hub.host}, ` : "";
  return `fleet: ${JSON.stringify(fleet)}
dataDir: data
root: { digest: "${digest}" }
repository:
  git: ${JSON.stringify(git)}
  ${login.join("\n  ")}
poll: 10s
assignKey: assign
tls:
  names: ["${hub.host}"]
  https: { ${host}port: ${hub.port} }
  certFile: tls.pem
  keyFile: tls.pem
http: { tokenFile: token } # has the role admin; remove this line when people have their own tokens
`;
}
