/** Every command that takes a site takes its id or its display name. An id always wins. */

import { closestMatch } from "../../shared/closest-match.ts";
import type { SiteView } from "../../shared/contract/api/fleet.ts";
import { siteList } from "../../shared/contract/api/site.ts";
import { siteId } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { hasName } from "../../shared/findings/site-filter.ts";
import { HubClient } from "../hub-client.ts";
import { querySites } from "./site-query.ts";

type Named = Pick<SiteView, "id" | "displayName">;

/**
 * Returns the id for a command that changes something. A text in the form of an id is never a name
 * here, because it may mean a site that has not joined yet, or that the person may not see.
 */
export async function siteIdAtHub(hub: HubClient, text: string): Promise<string> {
  const id = await siteIdToRead(hub, text);
  if (id === text || !siteId.safeParse(text).success) return id;
  throw new AppError("not-found", `the hub has no site with the id ${text}`, {
    fix: `if you mean the site that has this name, use its id ${id}`,
  });
}

/** An unknown id is returned as it is, so that the command can say what is wrong with it. */
export async function siteIdToRead(hub: HubClient, text: string): Promise<string> {
  const found = await hub.get(siteList, "/api/v1/sites", { name: text }).catch((error: unknown) => {
    // The command itself explains a missing login.
    if (error instanceof AppError && error.code !== "unreachable") return null;
    throw error;
  });
  const id = idAmong(found?.sites ?? [], text);
  if (id !== undefined || siteId.safeParse(text).success) return id ?? text;
  return requireSite(await querySites(hub, {}), text);
}

/** Returns the id, or throws `not-found` with the site that was probably meant. */
export function requireSite(sites: readonly Named[], text: string): string {
  const id = idAmong(sites, text);
  if (id !== undefined) return id;
  const similar = closestMatch(
    text,
    sites.flatMap((each) => (each.displayName ? [each.id, each.displayName] : each.id)),
  );
  const fix = "see `skerry site ls`, also with --waiting";
  throw new AppError("not-found", `the hub has no site ${text}`, {
    fix: similar === undefined ? fix : `did you mean ${similar}? Else ${fix}`,
  });
}

/** Throws `usage` if several sites have the name. */
export function idAmong(sites: readonly Named[], text: string): string | undefined {
  if (sites.some(({ id }) => id === text)) return text;
  const ids = sites.filter((site) => hasName(site, text)).map(({ id }) => id);
  if (ids.length <= 1) return ids[0];
  throw new AppError("usage", `${ids.length} sites have the name ${text}`, {
    fix: `use one of their ids: ${ids.join(", ")}`,
  });
}
