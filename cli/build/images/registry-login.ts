/** This file reads the logins of image registries, as Docker and Podman store them. */

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { AppError } from "../../../shared/errors.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { homeFolder } from "../../private-folder.ts";
import { inOneLine, runProcess } from "../../run-process.ts";

/** A login is a password, or the refresh token that Azure registries use. */
export type RegistryLogin = { user: string; password: string } | { identityToken: string };

type Env = Readonly<Record<string, string | undefined>>;

const text = z.optional(z.string());
/** This schema has only the parts of Docker's configuration that are used here. */
const dockerConfig = z.looseObject({
  auths: z.optional(
    z.record(z.string(), z.looseObject({ auth: text, username: text, password: text, identitytoken: text })),
  ),
  credsStore: text,
  credHelpers: z.optional(z.record(z.string(), z.string())),
});
type DockerConfig = z.infer<typeof dockerConfig>;

const helperAnswer = z.looseObject({ Username: z.string(), Secret: z.string() });
const HELPER_DEADLINE_MS = 60_000;
const DOCKER_HUB = "https://index.docker.io/v1/";

/** Returns null if neither Docker nor Podman has a login for the registry. */
export async function findRegistryLogin(host: string, env: Env): Promise<RegistryLogin | null> {
  // As in Docker, this GitLab variable takes priority over the file.
  const variable = env["DOCKER_AUTH_CONFIG"];
  const given = variable ? loginFromConfig(parseConfig(variable, "$DOCKER_AUTH_CONFIG"), host) : null;
  if (given !== null) return given;
  for (const file of loginFiles(env)) {
    const config = await readConfig(file);
    if (config === null) continue;
    const helper = entryOf(config.credHelpers, host) ?? config.credsStore;
    const login = (helper ? await runCredentialHelper(helper, host, file, env) : null) ?? loginFromConfig(config, host);
    if (login !== null) return login;
  }
  return null;
}

/** Returns Docker's file, and then those of containers-auth.json(5) that this user can see. */
function loginFiles(env: Env): string[] {
  const below = (folder: string | undefined, path: string): string | undefined => folder && join(folder, path);
  const home = homeFolder(env);
  const ofPodman = [
    env["REGISTRY_AUTH_FILE"],
    below(env["XDG_RUNTIME_DIR"], "containers/auth.json"),
    below(env["XDG_CONFIG_HOME"] || below(home, ".config"), "containers/auth.json"),
  ].filter((file) => file && existsSync(file));
  return [below(env["DOCKER_CONFIG"] ?? below(home, ".docker"), "config.json"), ...ofPodman].flatMap(
    (file) => file || [],
  );
}

async function readConfig(file: string): Promise<DockerConfig | null> {
  const content = await readFile(file, "utf8").catch(({ code }: NodeJS.ErrnoException) =>
    code === "ENOENT" ? null : "",
  );
  return content === null ? null : parseConfig(content, file);
}

function parseConfig(content: string, where: string): DockerConfig {
  const { data } = dockerConfig.safeParse(jsonOf(content));
  if (data !== undefined) return data;
  // The parser's message is left out, because it may contain a password.
  throw new AppError("config", "cannot read Docker's configuration", { where, fix: "run `docker login` again" });
}

function loginFromConfig({ auths }: DockerConfig, host: string): RegistryLogin | null {
  const entry = entryOf(auths, host);
  if (entry?.identitytoken) return { identityToken: entry.identitytoken };
  const [, user = entry?.username, password = entry?.password] =
    /^([^:]*):(.*?)\0*$/s.exec(Buffer.from(entry?.auth ?? "", "base64").toString()) ?? [];
  return user === undefined || password === undefined || user + password === "" ? null : { user, password };
}

/** Some programs store an address with `https://` and a path. */
function entryOf<T>(entries: Readonly<Record<string, T>> = {}, host: string): T | undefined {
  return Object.entries(entries).find(([key]) => hostOf(key) === hostOf(host))?.[1];
}

/** Docker Hub has several names. */
function hostOf(registry: string): string {
  const host = registry.replace(/^https?:\/\//, "").replace(/\/.*$/, "");
  return host === "docker.io" || host === "registry-1.docker.io" ? "index.docker.io" : host;
}

/** See https://github.com/docker/docker-credential-helpers */
async function runCredentialHelper(name: string, host: string, file: string, env: Env): Promise<RegistryLogin | null> {
  const program = `docker-credential-${name}`;
  const input = hostOf(host) === "index.docker.io" ? DOCKER_HUB : host;
  const options = { env, timeout: HELPER_DEADLINE_MS, input };
  const direct = await runProcess(program, ["get"], options);
  // On Windows, only the shell starts a `.cmd` file, such as the helper of gcloud. The shell also
  // looks in its current folder, so that must not be the fleet repository.
  const mayBeScript = direct.error?.code === "ENOENT" && process.platform === "win32" && /^[\w.-]+$/.test(name);
  const { error, stdout, stderr } = mayBeScript
    ? await runProcess(env["ComSpec"] ?? "cmd.exe", ["/d", "/c", program, "get"], { ...options, cwd: dirname(file) })
    : direct;
  const output = `${stdout} ${stderr}`;
  if (error !== null && /credentials not found/i.test(output)) return null;
  const login = error === null ? helperAnswer.safeParse(jsonOf(stdout.toString())) : null;
  if (login?.success === true) {
    const { Username: user, Secret: secret } = login.data;
    // Some credential helpers answer with empty strings for a host that they do not know.
    if (user === "" && secret === "") return null;
    return user === "<token>" ? { identityToken: secret } : { user, password: secret };
  }
  const reason =
    error === null ? "has no login in its output" : error.code === "ENOENT" ? "is not installed" : "failed";
  const details = error === null || error.code === "ENOENT" ? "" : `: ${inOneLine(output) || error.message}`;
  throw new AppError("config", `the credential helper ${program} for ${host} ${reason}${details}`, {
    where: file,
    fix: `make \`echo ${shellLine(host)} | ${shellLine(program)} get\` work, or remove it from this file and run \`docker login ${shellLine(host)}\``,
  });
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
