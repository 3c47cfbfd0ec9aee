import type { SiteObjectList } from "../../../shared/contract/api/site.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteObject, SitePod } from "../../../shared/contract/messages/site-objects.ts";
import type { ObjectsAnswer } from "../snapshot.ts";

type ObjectView = SiteObjectList["bundles"][number]["objects"][number];
type PodView = ObjectView["pods"][number];

export function siteObjectList(site: string, answer: ObjectsAnswer): SiteObjectList {
  if ("missing" in answer) return { site, at: null, missing: answer.missing, bundles: [] };
  const bundles = answer.objects.map(({ objects, podsMissing = null, ...bundle }) => ({
    ...bundle,
    objects: objects.map(objectView),
    more: Math.max(0, bundle.total - objects.length),
    podsMissing,
  }));
  return { site, at: formatTimestamp(answer.at), missing: null, bundles };
}

/** `object` has the form `apps/v1 Deployment shop/till`. */
function objectView({ object, health, reason, drift, pods }: SiteObject): ObjectView {
  const [apiVersion = "", kind = "", path = ""] = object.split(" ");
  const slash = path.indexOf("/");
  return {
    apiVersion,
    kind,
    namespace: path.slice(0, Math.max(0, slash)),
    name: path.slice(slash + 1),
    health: health ?? "healthy",
    reason: reason ?? null,
    drift: drift ?? null,
    pods: (pods?.first ?? []).map(podView),
    morePods: Math.max(0, (pods?.total ?? 0) - (pods?.first.length ?? 0)),
  };
}

function podView({ ready: [ready, containers], health, reason, ...pod }: SitePod): PodView {
  return { ...pod, health: health ?? "healthy", ready, containers, reason: reason ?? null };
}
