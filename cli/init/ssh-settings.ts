/** Asks the user's own ssh where a Git server is, and which host keys it trusts for that server. */
import { homedir } from "node:os";
import { parseDocument } from "yaml";
import * as z from "zod/mini";
import { formatEd25519, generateEd25519, generateRsaText } from "../../shared/crypto/ssh-private-key.ts";
import { fingerprint, parsePublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { formatSshAddress, isHostKey, parseSshAddress, type SshAddress } from "../../shared/source/ssh-access.ts";
import type { CliContext } from "../context.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { inOneLine, type ProcessResult, runProcess } from "../run-process.ts";

/** Says how the hub reads the fleet repository. */
export interface GitAccess {
  git: string;
  /** Only an SSH address has host keys. */
  hostKeys?: readonly string[] | undefined;
  warning?: string | undefined;
}

const PROXY_WARNING = "your ssh reaches the Git server through a proxy, but the hub needs a direct connection";

/** Resolves aliases as the user's ssh does, and finds its host keys. It connects to no server. */
export async function sshAccess(repository: string, given: SshAddress): Promise<GitAccess | AppError> {
  const refuse = (message: string, step: string) =>
    new AppError("usage", message, { fix: `${step}; or add --git with the repository's HTTPS address` });
  const target = [...(given.port ? ["-p", String(given.port)] : []), ...(given.user ? ["-l", given.user] : [])];
  const args = ["-G", ...target, given.host];
  const { error, stdout, stderr } = await runAsGitDoes(repository, await sshCommand(repository), args);
  const setting = (name: string) => new RegExp(`^${name} (.+)$`, "m").exec(stdout.toString())?.[1];
  const [host, user, port] = [setting("hostname"), setting("user"), Number(setting("port"))];
  const address = { ...given, host: host ?? "", user, port };
  const git = formatSshAddress(address);
  if (error !== null || parseSshAddress(git)?.user === undefined) {
    const why = inOneLine(stderr) || "it prints no usable host and user";
    return refuse(
      `\`ssh -G ${shellLine(given.host)}\` failed: ${why}`,
      "install OpenSSH, or correct its configuration",
    );
  }
  const files = `${setting("userknownhostsfile")} ${setting("globalknownhostsfile")}`.split(" ");
  const alias = setting("hostkeyalias");
  const warning = setting("proxy(?:jump|command)") && PROXY_WARNING;
  // Like ssh, this falls back to the entries without a port.
  for (const name of alias ? [alias] : [...(port === 22 ? [] : [`[${host}]:${port}`]), address.host]) {
    const hostKeys = await knownKeys(name, files, repository);
    if (hostKeys.length > 0) return { git, hostKeys, warning };
  }
  const step = `connect once with \`ssh ${shellLine(...target, given.host)}\`, and compare the fingerprint before you accept it`;
  return refuse(`your known_hosts has no host key of ${host} that the hub can pin`, step);
}

/**
 * An alias runs in Git's own shell. On Windows, only Git knows where that shell and its ssh are.
 */
function runAsGitDoes(repository: string, command: string, args: readonly string[]): Promise<ProcessResult> {
  return runProcess("git", ["-C", repository, "-c", `alias.skerry-run=!${command}`, "skerry-run", ...args]);
}

/** Returns the command with which Git starts ssh, for a shell. */
async function sshCommand(repository: string): Promise<string> {
  const configured = process.env["GIT_SSH_COMMAND"] || (await gitTextOrNull(repository, ["config", "core.sshCommand"]));
  return configured || (process.env["GIT_SSH"] ? '"$GIT_SSH"' : "ssh");
}

/** Leaves out revoked keys, and authorities for host certificates. */
async function knownKeys(name: string, files: readonly string[], repository: string): Promise<string[]> {
  let found = "";
  for (const file of files) {
    const args = ["-F", name, "-f", file.replace(/^~(?=\/)/, homedir())];
    found += (await runAsGitDoes(repository, "ssh-keygen", args)).stdout.toString();
  }
  const entries = [...found.matchAll(/^[ \t]*(@\S+[ \t]+)?[^\s#@]\S*[ \t]+(\S+)[ \t]+(\S+)/gm)];
  const keys = (marker?: string) =>
    entries.filter((entry) => entry[1]?.trim() === marker).map((entry) => entry.slice(2).join(" "));
  return [...new Set(keys())].filter((key) => isHostKey(key) && !keys("@revoked").includes(key));
}

/** Azure DevOps takes only RSA keys. On a company's own server, its paths have `/_git/`. */
export function newDeployKey(git: string): string {
  const isAzure = /@(?:ssh\.dev\.azure|vs-ssh\.visualstudio)\.com[:/]|\/_git\//.test(git);
  return isAzure ? generateRsaText("skerry-hub") : formatEd25519(generateEd25519(), "skerry-hub");
}

const writtenAccess = z.object({
  repository: z.object({ git: z.string(), hostKeys: z.optional(z.array(z.string().check(z.refine(isHostKey)))) }),
});

/** Reads the text of a hub.yaml. Returns undefined if it does not say how the hub reads. */
export function accessIn(hubYaml: string): GitAccess | undefined {
  return writtenAccess.safeParse(parseDocument(hubYaml).toJS()).data?.repository;
}

/** Tells the user what the hub will trust. */
export function printAccess(context: CliContext, { hostKeys, warning }: GitAccess): void {
  if (hostKeys !== undefined) {
    context.print(
      "The hub reads over SSH with a new deploy key, and accepts only these host keys:",
      hostKeys.map(parsePublicKey).map((key) => `  ${fingerprint(key)} (${key.type})`),
    );
  }
  if (warning !== undefined) context.printNotes("warning", [warning]);
}
