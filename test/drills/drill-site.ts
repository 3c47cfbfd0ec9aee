import type { Labels } from "../../shared/contract/documents/schema-types.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { kindNamed } from "../lab/kube/catalog.ts";
import { type LabCluster, startLabCluster } from "../lab/kube/cluster.ts";
import { type Place, type SiteAgent, siteAgent } from "./site-agent.ts";

/** A real agent on a cluster in memory. A drill reads its results from that cluster. */
export interface DrillSite extends SiteAgent {
  cluster: LabCluster;
  /** Lists what the bad change does to this site at the moment. */
  damage: Set<Damage>;
}

export type Damage = "link" | "machine" | "api" | "pos" | "results";

export async function drillSite(number: number, labels: Labels, place: Place): Promise<DrillSite> {
  const { clock, undo } = place;
  const cluster = await startLabCluster({ podDelayMs: 0, now: () => new Date(clock.now()) });
  undo.add(() => cluster.stop());
  await fetch(`${cluster.server}/api/v1/namespaces`, {
    method: "POST",
    headers: { authorization: `Bearer ${cluster.token}`, "content-type": "application/json" },
    body: JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } }),
  });
  const agent = await siteAgent(number, { labels, bundles: ["pos", "dns"] }, cluster, place);
  return { ...agent, cluster, damage: new Set() };
}

/** Each bad change puts the word `bad` into a ConfigMap or a Secret, or deletes the objects. */
export function holdsBadChange({ cluster: { store } }: DrillSite): boolean {
  const objects = ["configmaps", "secrets"].flatMap((kind) => store.list(kindNamed(kind), "shop"));
  const values = objects.flatMap((object) => Object.values(objectAt(object, "data")));
  return objects.length < 3 || values.some((value) => value === "bad" || value === btoa("bad"));
}

export function isWorking({ cluster: { store }, damage }: DrillSite): boolean {
  const isReady = (name: string): boolean =>
    objectAt(store.get(kindNamed("deployments"), "shop", name) ?? {}, "status")["readyReplicas"] === 1;
  return damage.size === 0 && isReady("pos") && isReady("dns");
}

/** The cluster runs no containers, so this plays what the bad change would do to the machine. */
export async function setDamage(site: DrillSite, damage: Damage, isOn: boolean): Promise<void> {
  if (!isOn && !site.damage.delete(damage)) return;
  if (isOn) site.damage.add(damage);
  const { containers, faults } = site.cluster;
  if (damage === "link") site.setLink(!isOn);
  if (damage === "api") faults.set({ unavailable: isOn ? "all" : 0 });
  if (damage === "api") site.cluster.closeWatches();
  if (damage === "pos" && isOn) containers.crash({ how: "error", app: "pos", staysDown: true });
  if (damage === "pos" && !isOn) containers.restart();
  if (damage === "machine") await (isOn ? site.stop() : site.start());
}
