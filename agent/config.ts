import { dirname } from "node:path";
import type * as z from "zod/mini";
import { agentConfig } from "../shared/config/agent-config.ts";
import type { NetworkSettings } from "../shared/contract/documents/network-settings.ts";
import { resolveConfigPath } from "../shared/files/config-path.ts";
import { resolveCredentialFiles } from "../shared/http/credential-files.ts";
import { readConfigFile } from "../shared/yaml/config-file.ts";

/** Returns Infinity if no limit is set. */
export function bytesOf(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  return Number.parseFloat(text) * 1000 ** (1 + "kMG".indexOf(text.at(-2) ?? ""));
}

export type AgentConfig = z.infer<typeof agentConfig> & {
  /** The network settings of the join file. */
  network?: NetworkSettings;
  /** This is set if the join file is that of another site, which the machine does not become. */
  joinFileWarning?: string;
};

/**
 * Throws `config` if the file cannot be read. For invalid content, it throws `schema` or
 * `malformed` with the line.
 */
export function readConfig(file: string): AgentConfig {
  return resolvePaths(readConfigFile(file, agentConfig), file);
}

/** Resolves the paths relative to the folder of `file`, which is the configuration file. */
export function resolvePaths(parsed: AgentConfig, file: string): AgentConfig {
  const at = (path: string) => resolveConfigPath(dirname(file), path);
  const { kube, join } = parsed;
  const kubeWithPaths =
    "kubeconfig" in kube ? { ...kube, kubeconfig: at(kube.kubeconfig) } : resolveCredentialFiles(dirname(file), kube);
  const sources = parsed.sources.map((source) => ({
    ...resolveCredentialFiles(dirname(file), source),
    ...(source.directory === undefined ? {} : { directory: at(source.directory) }),
  }));
  return {
    ...parsed,
    sources,
    dataDir: at(parsed.dataDir),
    kube: kubeWithPaths,
    ...(parsed.hold === undefined ? {} : { hold: { file: at(parsed.hold.file) } }),
    ...(parsed.hub === undefined ? {} : { hub: resolveCredentialFiles(dirname(file), parsed.hub) }),
    clock: { syncedFile: at(parsed.clock.syncedFile) },
    ...(join === undefined
      ? {}
      : { join: typeof join === "string" ? at(join) : resolveCredentialFiles(dirname(file), join) }),
  };
}
