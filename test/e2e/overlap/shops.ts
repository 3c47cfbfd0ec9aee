/** A real hub and real agents on in-memory API servers. Results are read from the clusters. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseDocument } from "yaml";
import type { FleetView, RolloutList, RunView } from "../../../shared/contract/api/fleet.ts";
import type { SiteDetails } from "../../../shared/contract/api/site.ts";
import { ask } from "../../lab/demo/cluster.ts";
import { labClusters } from "../../lab/demo/clusters.ts";
import { DELEGATION } from "../../lab/demo/fleet.ts";
import { type Operator, seatOperator } from "../../lab/demo/operator.ts";
import { type Site, type Stage, setStage } from "../../lab/demo/stage.ts";
import { createToken } from "../../lab/demo/token.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { waitUntil } from "../../support/wait.ts";

/** This is what a site's cluster holds of an application. */
export interface Till {
  version: string;
  printer: string;
  password: string;
}

export class Shops {
  readonly stage: Stage;
  readonly operator: Operator;
  readonly absent = new Set<Site>();
  /** This token shows all sites but the lab. */
  readonly viewerOfShops: string;

  private constructor(stage: Stage, operator: Operator) {
    [this.stage, this.operator] = [stage, operator];
    this.viewerOfShops = createToken(stage.hub, "vera", "viewer", "--sites", "ring!=lab");
  }

  /** The first site is the lab. */
  static async open(count: number, undo: Undo): Promise<Shops> {
    const [clusters, delegations] = [await labClusters(count, undo), [{ ...DELEGATION, pattern: "pos*" }]];
    const stage = await setStage({ clusters, delegations, rollout: "", say: () => {}, undo });
    return new Shops(stage, await seatOperator(stage));
  }

  /** Writes the sources of a version. Without `hasPrinter`, it refuses a value for the printer. */
  edit(bundle: string, version: string, hasPrinter = true, accepted: readonly string[] = []): void {
    const { put } = this.stage.fleet;
    put(
      `bundles/${bundle}/bundle.yaml`,
      `kind: BundleSource/v1
name: ${bundle}
version: ${version}
content: { manifests: manifests }
scope: [{ sites: {} }]
health: { holdFor: 1s, deadline: 2m }
secretVariables: [DB_PASSWORD]
accept: [${accepted.join(", ")}]
${hasPrinter ? "variables: { PRINTER: { default: usual } }\n" : ""}`,
    );
    put(
      `bundles/${bundle}/manifests/till.yaml`,
      `apiVersion: v1
kind: ConfigMap
metadata: { name: ${bundle}, namespace: shop }
data: { version: "${version}", printer: "${hasPrinter ? `\${PRINTER}` : "usual"}" }
---
apiVersion: v1
kind: Secret
metadata: { name: ${bundle}, namespace: shop }
stringData: { password: "\${DB_PASSWORD}" }
`,
    );
  }

  /** Gives all sites 1.0.0. The lab's soak ends only with `finishRun`. */
  async install(bundle: string, password: string, hasPrinter = true): Promise<void> {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
    for (const { cluster } of this.stage.sites)
      await ask(cluster, "POST", "/api/v1/namespaces", namespace, "application/json");
    this.edit(bundle, "1.0.0", hasPrinter);
    this.stage.fleet.put(
      `rollouts/${bundle}.yaml`,
      `kind: Rollout/v1
bundle: ${bundle}
version: 1.0.0
sites: {}
waves: [{ name: lab, sites: { ring: lab }, soak: 1d }, { name: rest }]
quorum: 1%
site: { deadline: 10m, offlineAfter: 3s, reportEvery: 1m }
`,
    );
    await this.operator.must(
      `printf ${password} | skerry secret set ${bundle} DB_PASSWORD && skerry release ${bundle}`,
    );
    await this.finishRun(bundle);
  }

  /** Edits a site's file, and pushes it as a merge would. */
  async mergePrinter(bundle: string, { id }: Site, printer: string): Promise<void> {
    const { fleet } = this.stage;
    const draft = parseDocument(readFileSync(join(fleet.dir, `sites/${id}.yaml`), "utf8"));
    draft.setIn(["values", bundle, "PRINTER"], printer);
    fleet.put(`sites/${id}.yaml`, String(draft));
    await fleet.commit(`Another printer at ${id}`);
  }

  async lastRun(bundle: string): Promise<RunView> {
    return (await this.stage.hub.view()).runs.findLast(({ rollout }) => rollout === bundle) as RunView;
  }

  /** Stands for the day that passes while the lab soaks. */
  async finishRun(bundle: string): Promise<void> {
    await this.rest();
    const { phase, wave } = await this.lastRun(bundle);
    if (phase === "rolling" && wave === "lab")
      await this.operator.must(
        `skerry rollout promote ${bundle} --wave lab --reason "a day has passed ${Math.random()}"`,
      );
    await this.rest();
  }

  async setAbsent(site: Site, isAbsent: boolean): Promise<void> {
    if (isAbsent) site.cut();
    else site.mend();
    this.absent[isAbsent ? "add" : "delete"](site);
    const isShown = ({ sites }: FleetView) =>
      sites.some(({ id, connection }) => id === site.id && (connection === "online") !== isAbsent);
    await waitUntil(async () => isShown(await this.stage.hub.view()), `the hub notices the link of ${site.id}`);
  }

  /** Waits until the hub has read all pushes, and no site that it reaches has anything to do. */
  async rest(): Promise<void> {
    const { fleet, hub, sites } = this.stage;
    const commit = await fleet.git("rev-parse", "origin/main");
    for (const { id } of sites) {
      const { number } = JSON.parse(readFileSync(join(fleet.dir, `sites/${id}.json`), "utf8"));
      const read = async () => (await (await fetch(`${hub.url}/api/v1/sites/${id}`)).json()) as SiteDetails;
      await waitUntil(async () => (await read()).record.number >= number, `the hub reads ${id}`, { everyMs: 250 });
    }
    let why = "";
    const isAtRest = async (): Promise<boolean> => {
      const list = (await (await fetch(`${hub.url}/api/v1/rollouts?last=1&commit=${commit}`)).json()) as RolloutList;
      why = list.commit?.read === true ? this.#whatMoves(await hub.view(), list.runs) : "main is not read";
      return why === "";
    };
    // The hub decides a moment after a report, so one quiet look proves nothing.
    for (let quiet = 0; quiet < 3; await sleep(500)) {
      quiet = (await isAtRest()) ? quiet + 1 : 0;
      if (quiet === 0) await waitUntil(isAtRest, () => `the fleet comes to rest: ${why}`, { everyMs: 250 });
    }
  }

  #whatMoves({ sites }: FleetView, runs: readonly RunView[]): string {
    const present = sites.filter(({ id }) => ![...this.absent].some((site) => site.id === id));
    const moving = present.filter(({ bundles }) =>
      bundles.some(({ state, digest, record: used, wanted, blocked }) => {
        const hasWork = wanted !== null && (wanted.digest !== digest || wanted.record !== used);
        return (
          !["committed", "reverted"].includes(state) ||
          (hasWork && blocked?.reason !== "content" && blocked?.reason !== "ended")
        );
      }),
    );
    const awaited = runs.filter(({ waves }) =>
      waves.some((wave) => wave.sites.some(({ outcome }) => outcome === "notified")),
    );
    return [...moving, ...awaited].map(({ id }) => id).join(", ");
  }

  async till(bundle: string, { cluster }: Site): Promise<Till> {
    const read = async (kind: string) =>
      (await ask(cluster, "GET", `/api/v1/namespaces/shop/${kind}/${bundle}`)).body["data"] as Till;
    const [{ version, printer }, { password }] = [await read("configmaps"), await read("secrets")];
    return { version, printer, password: atob(password) };
  }
}
