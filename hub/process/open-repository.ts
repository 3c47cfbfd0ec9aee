import { type FleetFiles, type GitSourceOptions, gitSource } from "../../shared/source/git.ts";
import { localTransport } from "../../shared/source/git-local.ts";
import { sshTransport } from "../../shared/source/git-ssh.ts";
import type { Source } from "../../shared/source/source.ts";
import { parseSshAddress, readDeployKey } from "../../shared/source/ssh-access.ts";
import { withCredentials } from "../../shared/source/with-credentials.ts";
import type { HubConfig } from "../config.ts";

/**
 * Opens the fleet repository in a folder, or over HTTP(S) or SSH, and follows changes of the
 * credential files. Throws `config` or `key` if one of these files cannot be used.
 */
export function openRepository(
  repository: HubConfig["repository"],
  options: Omit<GitSourceOptions, "url">,
): Source & FleetFiles {
  const { git: url, sshKeyFile, hostKeys = [] } = repository;
  if (url.startsWith("/")) return gitSource({ ...options, url, transport: localTransport });
  const address = parseSshAddress(url);
  return withCredentials(repository, (credentials) => {
    if (address === null || sshKeyFile === undefined) {
      return gitSource({ ...options, url, proxy: process.env, ...credentials });
    }
    const login = { address, key: readDeployKey(sshKeyFile), hostKeys };
    return gitSource({ ...options, url, transport: (remote) => sshTransport(login, remote) });
  });
}
