/**
 * Defines the configuration keys for a source's credentials, and reads the files that they name.
 */
import * as z from "zod/mini";
import { resolveConfigPath } from "../files/config-path.ts";
import { readTextFile } from "../files/read-text-file.ts";
import { addressProblem, type HttpAuth } from "./source-address.ts";

const nonEmptyText = z.string().check(z.minLength(1));

/** An address without query or fragment. */
export const webAddress = z.string("must be an address as in https://example.com/fleet").check(
  z.superRefine((text, context) => {
    const message = addressProblem(text);
    if (message !== null) context.addIssue({ code: "custom", message });
  }),
);

/** The keys that may accompany an address in a configuration file. */
export const credentialKeys = {
  /** The user name and the password are sent only to the host in that address. */
  user: z.optional(nonEmptyText),
  passwordFile: z.optional(nonEmptyText),
  tokenFile: z.optional(nonEmptyText),
  /** A PEM file with certificate authorities. They replace the authorities that Node trusts. */
  caFile: z.optional(nonEmptyText),
};

export interface CredentialFiles {
  user?: string | undefined;
  passwordFile?: string | undefined;
  tokenFile?: string | undefined;
  caFile?: string | undefined;
}

/** Returns the reason why these keys cannot be used together, or null if they can. */
export function credentialConflict({ user, passwordFile, tokenFile }: CredentialFiles): string | null {
  if ((user === undefined) !== (passwordFile === undefined)) return "user and passwordFile must be set together";
  if (user !== undefined && tokenFile !== undefined) return "set either user and passwordFile, or tokenFile";
  return null;
}

/** Relative paths start at the folder of the configuration file. */
export function resolveCredentialFiles<T extends CredentialFiles>(folder: string, access: T): T {
  const resolved = { ...access };
  for (const key of ["passwordFile", "tokenFile", "caFile"] as const) {
    const file = access[key];
    if (file !== undefined) resolved[key] = resolveConfigPath(folder, file);
  }
  return resolved;
}

/** Throws `config` where a file cannot be read. */
export function readCredentials({ user, passwordFile, tokenFile, caFile }: CredentialFiles): {
  auth?: HttpAuth;
  ca?: string;
} {
  const ca = caFile === undefined ? {} : { ca: read(caFile) };
  if (tokenFile !== undefined) return { ...ca, auth: { bearer: read(tokenFile).trim() } };
  if (user === undefined || passwordFile === undefined) return ca;
  return { ...ca, auth: { basic: { user, password: read(passwordFile).replace(/\n$/, "") } } };
}

function read(file: string): string {
  return readTextFile(file, "this file with the credentials of a source cannot be read");
}
