import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { isAgentTooOld, OLDEST_AGENT } from "../../shared/features.ts";
import type { Site } from "./site.ts";

/** Returns why the hub cannot ask the site for objects, logs or a repair, or null if it can. */
export function whyNotAsked({ agent, heardAt, presence }: Site): string | null {
  if (heardAt === 0) return "the site has never connected";
  if (presence === "offline") return `the site is offline, last heard ${formatTimestamp(heardAt)}`;
  if (isAgentTooOld(agent)) return `its agent ${agent} is too old: upgrade it to ${OLDEST_AGENT} or newer`;
  return null;
}
