/** A site goes to a version of a HelmChart with data and back. The objects and the data must stay. */
import { expect, test } from "vitest";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { seeded } from "../../support/clock.ts";
import type { Shop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { askTill, helmChart, helmChartConfig, objectsOf, renderedChart } from "./till-chart.ts";

/** The first of the seeds. Set SKERRY_SEED to draw other cases. */
const FIRST_SEED = Number(process.env["SKERRY_SEED"] ?? 0);
const VALUES = {
  "other values": { greeting: "two" },
  "a second claim": { greeting: "two", claims: ["data", "more"] },
  "a port that Kubernetes refuses": { greeting: "two", port: 99_999 },
  "the rendered chart": {},
} satisfies Record<string, JsonObject>;
const POLICIES: JsonObject[] = [{}, {}, { failurePolicy: "reinstall" }, { failurePolicy: "retry" }];
const NOTATIONS: JsonObject[] = [{}, { timeout: "10m" }, { bootstrap: false }];
const WAYS = ["a rollback", "a revert", "a release of the old files"] as const;

/** A version that Helm refuses is never committed, so nobody can revert it. */
const TRIPS = (Object.keys(VALUES) as (keyof typeof VALUES)[])
  .flatMap((change) => WAYS.map((way) => ({ change, way })))
  .filter(({ change, way }) => !change.endsWith("refuses") || way !== "a revert")
  .map((trip, index) => ({ ...trip, seed: FIRST_SEED + index }));

export function roundTrips(shop: Shop): void {
  test.concurrent.for(TRIPS)("seed $seed: after $change, $way keeps the chart", async ({ change, way, seed }) => {
    const random = seeded(seed);
    const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)] as T;
    const [name, bundle, isRefused] = [`trip${seed}`, `app-trip${seed}`, change.endsWith("refuses")];
    const [first, second] = [pick(NOTATIONS), pick(NOTATIONS)].map((each) => ({ ...each, ...pick(POLICIES) }));
    const image = await shop.registry.pushApp(`${name}:1`);
    const old = helmChart(name, {}, first);
    const unmanaged = { "helmcharts.helm.cattle.io/unmanaged": "true" };
    const next =
      change === "the rendered chart"
        ? helmChart(name, {}, first, unmanaged) + renderedChart(name, image, "two")
        : pick([helmChart(name, VALUES[change], second), old + helmChartConfig(name, VALUES[change])]);
    const rules = { health: { holdFor: "2s", deadline: "10m" } };
    const answers = (greeting: string) =>
      eventually(async () => {
        const [answer, ...receipts] = await askTill(shop, name);
        expect(answer).toBe(greeting);
        return receipts;
      });

    await shop.deploy(bundle, "1.0.0", old, { bundle: rules });
    const receipts = await answers("one");
    let objects = await objectsOf(shop, name);

    // The Job fails when the test says so. The phase keeps the site on a failed release.
    const job = `---\n{ apiVersion: batch/v1, kind: Job, metadata: { name: wait-${name}, namespace: shop }, spec: { backoffLimit: 0,
      template: { spec: { restartPolicy: Never, containers: [{ name: wait, image: "${image}" }] } } } }\n`;
    const mark = `---\n{ apiVersion: v1, kind: ConfigMap, metadata: { name: mark-${name}, namespace: shop } }\n`;
    const noReturn = { floor: "this", phases: [{ name: "mark", objects: { kind: "ConfigMap" }, noReturn: true }] };
    const isStuck = isRefused && way !== "a rollback";
    const extra = isStuck ? mark : !isRefused && way === "a rollback" ? job : "";
    await shop.fleet.release(bundle, "1.1.0", next + extra, { bundle: { ...rules, ...(isStuck && noReturn) } });
    if (!isRefused) {
      await answers("two");
      objects = { ...(await objectsOf(shop, name)), ...objects };
    }
    if (extra === job) await shop.node.kubectl("delete", "pod", "-n", "shop", "-l", `job-name=wait-${name}`, "--now");
    if (way === "a rollback") await shop.untilBundle(bundle, { version: "1.0.0", state: "reverted" });
    else await shop.untilBundle(bundle, { version: "1.1.0", state: isStuck ? "stuck" : "committed" });
    if (way === "a revert") {
      await eventually(() => shop.fleet.skerry("rollout", "revert", bundle, "--reason", "test"));
      await shop.untilBundle(bundle, { version: "1.0.0", state: "committed" });
    }
    if (way === "a release of the old files") await shop.deploy(bundle, "1.2.0", old, { bundle: rules });

    // The site is done when it has pruned everything, and k3s has upgraded the chart once more.
    await eventually(async () => {
      const configs = await shop.node.api("/apis/helm.cattle.io/v1/namespaces/shop/helmchartconfigs");
      expect(configs).not.toContain(`"name":"${name}"`);
      const deployment = await shop.node.api(`/apis/apps/v1/namespaces/shop/deployments/${name}`);
      expect(deployment).not.toContain("skerry");
    });
    await shop.untilBundle(bundle, {
      waitingOn: way === "a rollback" ? expect.toBeOneOf([null, expect.stringContaining("failed")]) : null,
    });
    expect(await answers("one")).toEqual(receipts);
    expect(await objectsOf(shop, name)).toEqual(objects);
  });
}
