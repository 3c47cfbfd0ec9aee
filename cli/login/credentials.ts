import { join } from "node:path";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { CliContext } from "../context.ts";
import { fleetFolder, privatePath } from "../private-folder.ts";
import { readText, readTextOrEmpty } from "../sign/signed-files.ts";

/**
 * A person authenticates with the first of these that exists: a token that they name, the session
 * of `skerry login`, or the shared token that `skerry init` made.
 */
export type Credentials = { kind: "token" | "session" | "shared"; secret: string } | { kind: "none" };

/** `namedBy` is the first root of the fleet whose newest root names this address. */
export async function readCredentials(
  url: string,
  tokenFile: string | undefined,
  { env, path }: CliContext,
  namedBy?: TrustedRoot,
): Promise<Credentials> {
  const file = tokenFile ?? env["SKERRY_TOKEN_FILE"];
  const token = file === undefined ? env["SKERRY_TOKEN"] : (await readText(path(file))).trim();
  if (token) return { kind: "token", secret: token };
  const stored = [
    ["session", sessionFile(url, env)],
    ["shared", sharedTokenFile(url, env)],
    ["shared", namedBy === undefined ? null : await tokenOfInit(namedBy, env)],
  ] as const;
  for (const [kind, where] of stored) {
    const secret = where === null ? "" : (await readTextOrEmpty(where)).trim();
    if (secret !== "") return { kind, secret };
  }
  return { kind: "none" };
}

/**
 * Returns the token's file only if `skerry init` on this machine set up the fleet with this first
 * root.
 */
async function tokenOfInit({ document, digest }: TrustedRoot, env: CliContext["env"]): Promise<string | null> {
  const folder = fleetFolder(env, document.fleet);
  const isOwn = folder !== null && (await readTextOrEmpty(join(folder, "hub/hub.yaml"))).includes(digest);
  return isOwn ? join(folder, "hub/token") : null;
}

/** The file is named after the hub's address, so that no other server gets the token. */
export function sharedTokenFile(url: string, env: CliContext["env"]): string | null {
  return privatePath(env, "tokens", encodeURIComponent(new URL(url).href));
}

/**
 * Returns the file in which `skerry login` keeps its session for this hub, or null for a user
 * without a home folder.
 */
export function sessionFile(url: string, env: CliContext["env"]): string | null {
  return privatePath(env, "sessions", encodeURIComponent(new URL(url).href));
}
