import type { SitesByVerb } from "../../../shared/contract/api/pages.ts";
import type { HubPort, PreviewFacts } from "../snapshot.ts";

/** Says for each verb at which of these sites the hub would accept it now. */
export function sitesByVerb(hub: Pick<HubPort, "read" | "previewSite">, ids: readonly string[]): SitesByVerb {
  const members = new Map(hub.read().members.map((member) => [member.id, member]));
  const facts: PreviewFacts = new Map();
  const sites: SitesByVerb = {};
  for (const { id, assigned } of ids.flatMap((each) => members.get(each) ?? [])) {
    for (const verb of hub.previewSite(id, Object.keys(assigned), facts).verbs) {
      sites[verb] ??= [];
      sites[verb].push(id);
    }
  }
  return sites;
}
