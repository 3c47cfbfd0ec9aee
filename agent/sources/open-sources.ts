import { join } from "node:path";
import { directorySource } from "../../shared/source/directory.ts";
import { gitSource } from "../../shared/source/git.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import type { Source } from "../../shared/source/source.ts";
import { withCredentials } from "../../shared/source/with-credentials.ts";
import type { AgentConfig } from "../config.ts";
import { type HubMirrorOptions, openHubMirror } from "./open-hub-mirror.ts";

/**
 * Opens the configured sources. Throws `config` if a file with credentials or a CA cannot be read.
 */
export function openSources(config: AgentConfig, gitChild: string, hubMirror: HubMirrorOptions): Source[] {
  const { connector } = hubMirror;
  return config.sources.map((source, index) => {
    const dir = join(config.dataDir, `git-${index}`);
    if (source.directory !== undefined) return directorySource(source.directory);
    if (source.mirror === "hub") return openHubMirror(hubMirror);
    return withCredentials(source, (credentials) => {
      const web = { connector, ...credentials };
      if (source.mirror !== undefined) return httpMirrorSource({ url: source.mirror, ...web });
      return gitSource({ url: source.git ?? "", dir, child: gitChild, ...web });
    });
  });
}
