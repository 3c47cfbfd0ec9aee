import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readConfig } from "../../agent/config.ts";
import { runAgent } from "../../agent/main.ts";
import type { Agent } from "../../agent/process/agent.ts";
import { formatAgeIdentity } from "../../shared/crypto/age-key.ts";
import { ed25519FromSeed, formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import type { Labels } from "../../shared/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { type Clock, noJournal } from "../../shared/ports.ts";
import { layCable } from "../lab/demo/cut.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { kindNamed } from "../lab/kube/catalog.ts";
import { type LabCluster, startLabCluster } from "../lab/kube/cluster.ts";
import { seeded } from "../support/clock.ts";
import { boxOf, line, siteDocument } from "../support/fleet.ts";
import { GIT_CHILD } from "../support/git-child.ts";
import { quiet } from "../support/quiet-log.ts";

/** A real agent on a cluster in memory. A drill reads its results from that cluster. */
export interface DrillSite {
  id: string;
  cluster: LabCluster;
  record: SiteRecord;
  /** Lists what the bad change does to this site at the moment. */
  damage: Set<Damage>;
  start(): Promise<void>;
  stop(): Promise<void>;
  setLink(isUp: boolean): void;
}

export type Damage = "link" | "machine" | "api" | "pos" | "results";

interface Place {
  dir: string;
  clock: Clock;
  hubPort: number;
  mirrorPort: number;
  rootDigest: string;
}

export async function drillSite(number: number, labels: Labels, place: Place, undo: Undo): Promise<DrillSite> {
  const { clock } = place;
  const [id, key] = [`s-${number}`, ed25519FromSeed(new Uint8Array(32).fill(100 + number))];
  const dir = join(place.dir, id);
  const cluster = await startLabCluster({ podDelayMs: 0, now: () => new Date(clock.now()) });
  undo.add(() => cluster.stop());
  await fetch(`${cluster.server}/api/v1/namespaces`, {
    method: "POST",
    headers: { authorization: `Bearer ${cluster.token}`, "content-type": "application/json" },
    body: JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } }),
  });
  const [toHub, toMirror] = [await layCable(() => place.hubPort), await layCable(() => place.mirrorPort)];
  for (const cable of [toHub, toMirror]) undo.add(() => cable.stop());
  mkdirSync(join(dir, "data"), { recursive: true });
  const files = {
    "data/report.key": formatEd25519(key, id),
    "data/box.key": formatAgeIdentity(boxOf(id)),
    token: cluster.token,
    "agent.yaml": `fleet: shops
site: ${id}
dataDir: data
root: { digest: ${place.rootDigest} }
sources: [{ mirror: "http://127.0.0.1:${toMirror.port}" }]
poll: 1m
hub: { url: "mqtt://127.0.0.1:${toHub.port}" }
kube: { server: "${cluster.server}", tokenFile: token }
reconnect: { within: 0s, atMost: 20s }
page: none
`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text, { mode: 0o600 });
  const world = { journal: noJournal, clock, random: seeded(number), gitChild: GIT_CHILD, log: quiet };
  let agent: Agent | undefined;
  const site: DrillSite = {
    id,
    cluster,
    record: siteDocument({ id, number: 0, labels, bundles: ["pos", "dns"], reportKeys: [line(key)] }),
    damage: new Set(),
    start: async () => {
      agent ??= await runAgent(readConfig(join(dir, "agent.yaml")), { ...world, kernelSaysSynced: async () => true });
    },
    stop: async () => {
      await agent?.stop();
      agent = undefined;
    },
    setLink: (isUp) => {
      for (const cable of [toHub, toMirror]) cable[isUp ? "mend" : "cut"]();
    },
  };
  undo.add(() => site.stop());
  return site;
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
