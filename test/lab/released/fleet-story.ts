import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { EventList, EventView, FleetView } from "../../../shared/api/fleet.ts";
import { type JsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { PostgresServer } from "../../contract/store/postgres-server.ts";
import { waitFor } from "../../support/wait.ts";
import { ask, type Cluster } from "../demo/cluster.ts";
import type { Undo } from "../demo/undo.ts";
import type { StoredFleet } from "./stored-fleet.ts";

/** For each bundle, its namespace and the label `app` of its Pods. */
type Places = Record<string, { namespace: string; app: string }>;

export async function eventually(check: () => Promise<unknown>): Promise<void> {
  await waitFor(check, { withinMs: 240_000, everyMs: 500 });
}

/**
 * The steps and checks that the tests of stored fleets share, from release 0.3.0 on. In these
 * fleets each bundle has one Deployment, whose variables name its version and its value.
 */
export class FleetStory {
  readonly fleet: StoredFleet;
  private readonly places: Places;
  private readonly clusters = new Map<string, Cluster>();

  /** A bundle that is not in `places` uses its own name as namespace and as label. */
  constructor(fleet: StoredFleet, places: Places = {}) {
    this.fleet = fleet;
    this.places = places;
  }

  async addClusters(sites: readonly string[]): Promise<void> {
    for (const site of sites) this.clusters.set(site, await this.fleet.addCluster(site));
  }

  startAgents(): void {
    for (const site of this.clusters.keys()) this.fleet.startAgent(site);
  }

  /** Deletes the hub's data and keys, and restores them from the stored backup. */
  async restoreBackup(): Promise<void> {
    for (const lost of ["hub", "assign", "tls.pem"]) rmSync(join(this.fleet.dir, lost), { recursive: true });
    await this.run("skerry-hub restore ../backup.db --config ../hub.yaml");
  }

  /** Replaces the hub's database with a server of PostgreSQL that has the stored dump. */
  async loadDump(undo: Undo): Promise<PostgresServer> {
    const server = await PostgresServer.start();
    undo.add(() => server.remove());
    const url = await server.database("skerry");
    // Lines with a backslash are commands of psql.
    await server.sql(this.fleet.read("postgres.sql").replaceAll(/^\\.*/gm, ""), url);
    for (const file of ["hub.db", "hub.db-wal"]) rmSync(join(this.fleet.dir, "hub", file));
    this.fleet.edit("hub.yaml", (text) => `${text}store: { postgres: "${url}" }\n`);
    return server;
  }

  /** Returns the output of a command that must succeed. */
  async run(command: string, programs?: string): Promise<string> {
    const { code, out, err } = await this.fleet.run(command, programs);
    expect(code, `${command}: ${err}`).toBe(0);
    return out;
  }

  /** Reads from the hub's API. */
  async get<T>(path: string): Promise<T> {
    const headers = { authorization: `Bearer ${this.fleet.token}`, connection: "close" };
    return (await (await fetch(`${this.fleet.hubUrl}/api/v1/${path}`, { headers })).json()) as T;
  }

  /** Sends a request to the API server of a site. */
  async kube(site: string, method: string, path: string): Promise<JsonObject> {
    return (await ask(this.clusters.get(site) as Cluster, method, path)).body as JsonObject;
  }

  /** A Deployment keeps a ReplicaSet for each template, so these are all that it has ever had. */
  async everRan(site: string, bundle: string): Promise<string[]> {
    return (await this.inCluster(site, bundle, "replicasets")).toSorted();
  }

  /** Waits until the Pods have this version and value, and the hub shows the version as settled. */
  async runs(sites: readonly string[], bundle: string, wanted: string): Promise<void> {
    for (const site of sites) {
      await eventually(async () => {
        expect(await this.inCluster(site, bundle, "pods"), site).toEqual([wanted]);
        const view = (await this.get<FleetView>("fleet")).sites.find(({ id }) => id === site);
        expect(view).toMatchObject({ id: site, connection: "online" });
        const state = expect.stringMatching(/^(committed|reverted)$/);
        expect(view?.bundles).toContainEqual(expect.objectContaining({ bundle, version: wanted.split(" ")[0], state }));
      });
    }
  }

  /** Ends the bundle's container at each site, and keeps it from starting again. */
  async stopPods(sites: readonly string[], app: string): Promise<void> {
    for (const site of sites) {
      await eventually(async () =>
        expect(this.clusters.get(site)?.lab?.containers.crash({ how: "error", app, staysDown: true })).toBe(1),
      );
    }
  }

  async isUnhealthy(sites: readonly string[], bundle: string): Promise<void> {
    await eventually(async () => {
      const found = (await this.get<FleetView>("fleet")).sites.filter(({ bundles }) =>
        bundles.some((each) => each.bundle === bundle && each.unhealthy !== undefined),
      );
      expect(found.map(({ id }) => id)).toEqual(sites);
    });
  }

  async runIs(id: string, phase: string): Promise<void> {
    await eventually(async () =>
      expect((await this.get<FleetView>("fleet")).runs.find((found) => found.id === id)).toMatchObject({ id, phase }),
    );
  }

  async isHeldBy(id: string, reason: string): Promise<void> {
    await eventually(async () => {
      const run = (await this.get<FleetView>("fleet")).runs.find((found) => found.id === id);
      expect(run?.heldBy, id).toContainEqual(expect.objectContaining({ reason }));
    });
  }

  async expectStoredEventsAndAudit(): Promise<void> {
    const stored = JSON.parse(this.fleet.read("events.json")) as EventView[];
    // A hub that has just started answers before it knows the names of all versions.
    await eventually(async () =>
      expect((await this.get<EventList>("events?limit=1000")).events.slice(-stored.length)).toMatchObject(stored),
    );
    expect(await this.run("skerry audit export")).toContain(this.fleet.read("audit.jsonl"));
  }

  /** The version and the value of each object, such as `1.1.0 summer`. */
  async inCluster(site: string, bundle: string, kind: "pods" | "replicasets"): Promise<string[]> {
    const { namespace, app } = this.places[bundle] ?? { namespace: bundle, app: bundle };
    const path = `${kind === "pods" ? "/api" : "/apis/apps"}/v1/namespaces/${namespace}/${kind}?labelSelector=app=${app}`;
    return objectsAt(await this.kube(site, "GET", path), "items").map((object) => {
      const pod = kind === "pods" ? object : objectAt(objectAt(object, "spec"), "template");
      const [container = {}] = objectsAt(objectAt(pod, "spec"), "containers");
      return objectsAt(container, "env")
        .map(({ value }) => value)
        .join(" ");
    });
  }
}
