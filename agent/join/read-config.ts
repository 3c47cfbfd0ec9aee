import { dirname } from "node:path";
import { agentConfig, partialAgentConfig } from "../../shared/config/agent-config.ts";
import { type JoinFile, joinFile } from "../../shared/contract/documents/join-file.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { resolveConfigPath } from "../../shared/files/config-path.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import { readConfigFile } from "../../shared/yaml/config-file.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import { type AgentConfig, readConfig, resolvePaths } from "../config.ts";
import { type AcceptedSite, readAcceptedSite } from "./accepted-site.ts";
import { OTHER_SITE_FIX, otherSiteMessage } from "./other-site.ts";

/** The configuration of a machine that is not a site yet. */
export type JoiningConfig = Omit<AgentConfig, "site" | "join"> & {
  join: NonNullable<AgentConfig["join"]>;
  /** The site that the machine asks to become. */
  wanted?: string;
};

export function isJoining(read: AgentConfig | JoiningConfig): read is JoiningConfig {
  return !("site" in read);
}

/** The schema requires a site, so this placeholder is used until the hub has assigned one. */
const NO_SITE_YET = "joining";

/**
 * Throws the same errors as `readConfig`, and `fleet` if the machine is a site of another fleet.
 */
export function readSiteConfig(file: string): AgentConfig | JoiningConfig {
  const read = withJoinFile(file) ?? { full: readConfig(file) };
  const { join, site, ...common } = read.full;
  if (join === undefined) return read.full;
  const accepted = readAcceptedSite(common.dataDir);
  const wanted = "joinFile" in read ? read.joinFile.site : site;
  const joining = { ...common, join, ...(wanted !== undefined && { wanted }) };
  if (accepted === null) return joining;
  if (accepted.fleet !== common.fleet) {
    const message = `this machine is the site ${accepted.site} of fleet ${accepted.fleet}, not of ${common.fleet}`;
    throw new AppError("fleet", message, {
      where: file,
      fix: "use a join file of that fleet, or remove the agent with `skerry-agent uninstall` first",
    });
  }
  return acceptedConfig(joining, accepted);
}

export function acceptedConfig({ join: _join, wanted, ...common }: JoiningConfig, accepted: AcceptedSite): AgentConfig {
  const message = otherSiteMessage(accepted, { site: wanted });
  const warning = message !== null && { joinFileWarning: `${message}: ${OTHER_SITE_FIX}` };
  return { ...common, site: accepted.site, root: { digest: accepted.root }, ...warning };
}

/** Reads the configuration for commands that work only after the machine has become a site. */
export function readAcceptedConfig(file: string): AgentConfig {
  const read = readSiteConfig(file);
  if (!isJoining(read)) return read;
  throw new AppError("config", "this machine is no site yet", {
    where: file,
    fix: "see `skerry-agent status` for what it waits for",
  });
}

export function readJoinFile(file: string): JoinFile {
  const fix = "copy the file of `skerry join create` to this path, or correct `join` in the configuration";
  return readYaml(readTextFile(file, "the join file cannot be read", fix), file, joinFile);
}

/** Returns null if the configuration names no join file. */
function withJoinFile(file: string): { full: AgentConfig; joinFile: JoinFile } | null {
  const text = readTextFile(file, "the configuration file cannot be read", "give its path with --config");
  const own = readYamlDocuments(text, file)[0]?.value;
  const path = typeof own === "object" && own !== null && "join" in own ? own.join : undefined;
  if (typeof path !== "string") return null;
  // The file is validated on its own first, because errors in the merged configuration have no line
  // numbers.
  readConfigFile(file, partialAgentConfig);
  const joined = readJoinFile(resolveConfigPath(dirname(file), path));
  const { agent, fleet, root, network, site = NO_SITE_YET } = joined;
  const full = validate(agentConfig, { ...agent, ...(own as object), fleet, root, site }, `${file} with ${path}`);
  return { full: { ...resolvePaths(full, file), ...(network && { network }) }, joinFile: joined };
}
