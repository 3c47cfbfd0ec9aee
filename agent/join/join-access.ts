import { readCredentials } from "../../shared/http/credential-files.ts";
import { type JoiningConfig, readJoinFile } from "./read-config.ts";

/**
 * What a machine needs to ask to become a site. Without a join file, it has neither a batch nor a
 * secret.
 */
export interface JoinAccess {
  url: string;
  /** The trusted certificates in PEM. If this is empty, the public authorities are trusted. */
  pins: string;
  batch?: string;
  secret?: string;
  /** The only site that the machine may become. */
  site?: string | undefined;
}

/** Throws the same errors as `readJoinFile`. */
export function joinAccess({ join, wanted }: Pick<JoiningConfig, "join" | "wanted">): JoinAccess {
  if (typeof join !== "string") {
    return { url: join.url, pins: readCredentials({ caFile: join.caFile }).ca ?? "", site: wanted };
  }
  const { hub, batch, secret, site } = readJoinFile(join);
  return { url: hub.url, pins: hub.ca ?? "", batch, secret, site };
}
