import { afterEach, beforeEach, expect, test } from "vitest";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { object } from "../../shared/render/sample.ts";
import { filesOfBundle, signedBundle, signedFiles, signedSite } from "../../support/fleet.ts";
import { HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  const variables: BundleManifest["variables"] = {
    REPLICAS: { type: "integer", min: 1, max: 5, default: 1, settable: "hub" },
    TIER: { enum: ["a", "b"], default: "a", settable: "hub" },
    REGION: { label: "region", default: "none" },
    OWN: { default: "x" },
  };
  lab = await hubWithSites([{ ring: "lab" }, { ring: "shop" }], { variables });
});

afterEach(() => lab.end());

const valuesAt = (site: string) => lab.site(site).set?.items[0]?.values;

test.each([
  ["{ SIZE: 1 }", "the bundle does not declare SIZE", "SIZE"],
  ["{ REPLICAS: 9 }", "REPLICAS: 9 must be at most 5", "REPLICAS"],
  ["{ REPLICAS: many }", 'REPLICAS: "many" must be an integer', "REPLICAS"],
  ["{ REPLICAS: 2, TIER: c }", 'TIER: "c" must be one of a, b', "TIER"],
  ["{ OWN: till }", "only a site record may set OWN", "OWN"],
  ["{ REGION: north }", "REGION takes its value only from the label region", "REGION"],
])("values: %s are refused with their line before a site gets them: %s", async (values, words, name) => {
  lab.deploy(rollout("1.0.0", `values:\n  ${values}\n`));
  await lab.pass(7);
  expect(lab.hub.read().runs).toEqual([]);
  expect(await lab.notices("variable")).toEqual([
    `rollout pos: variable: pos 1.0.0: ${words} (rollouts/pos.yaml:10 /values/${name}); the hub may set REPLICAS, TIER`,
  ]);
});

test("values reach the sites, and a change of values alone starts a run", async () => {
  lab.deploy(rollout("1.0.0", "values: { REPLICAS: 2 }\n"));
  await lab.pass(20);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  expect([valuesAt("s-1"), valuesAt("s-2")]).toEqual([{ REPLICAS: 2 }, { REPLICAS: 2 }]);
  lab.deploy(rollout("1.0.0", "values: { REPLICAS: 3, TIER: b }\n"));
  await lab.pass(7);
  expect([valuesAt("s-1"), valuesAt("s-2")]).toEqual([{ REPLICAS: 3, TIER: "b" }, { REPLICAS: 2 }]);
  await lab.pass(12);
  expect(lab.run("pos-2").run).toMatchObject({ purpose: { kind: "release" }, phase: { kind: "completed" } });
  expect(valuesAt("s-2")).toEqual({ REPLICAS: 3, TIER: "b" });
});

test("a revert restores the earlier values, also by a restarted hub", async () => {
  lab.deploy(rollout("1.0.0", "values: { REPLICAS: 2 }\n"));
  await lab.pass(20);
  lab.deploy(rollout("1.0.0", "values: { REPLICAS: 5 }\n"));
  await lab.pass(20);
  await lab.hub.act({ run: "pos-2", verb: "revert", who: "kim", reason: "too many" });
  await lab.kill();
  await lab.start();
  await lab.pass(5);
  expect(lab.run("pos-2")).toMatchObject({
    run: { phase: { kind: "reverted" } },
    siteSummary: { rollback: { left: [] } },
  });
  expect([valuesAt("s-1"), valuesAt("s-2")]).toEqual([{ REPLICAS: 2 }, { REPLICAS: 2 }]);
});

test.each(["revert", "abort"] as const)(
  "after %s, earlier values do not start content that has never completed; `start` does",
  async (verb) => {
    const deploy = async (replicas: number): Promise<void> => {
      lab.deploy(rollout("1.0.0", `values: { REPLICAS: ${replicas} }\n`).replace("soak: 8s", "soak: 1h"));
      await lab.pass(12);
    };
    await deploy(2);
    await deploy(3);
    await lab.hub.act({ run: "pos-2", verb, who: "kim", reason: "tills fail" });
    await deploy(2);
    expect(lab.hub.read().runs.at(-1)?.run.id).toBe("pos-2");
    const run = await lab.hub.act({ run: "pos-2", verb: "start", who: "kim", reason: "only the values were wrong" });
    expect(run.target.given).toEqual({ REPLICAS: 2 });
  },
);

test("the fleet export includes the variables that a rollout may set", async () => {
  await lab.pass(3);
  const [version] = exportFleet(lab.hub.read()).versions;
  expect(version).toMatchObject({ version: "1.0.0", variables: { REPLICAS: { max: 5 } } });
});

test("the fleet export names the variables that a site record sets, without their values", async () => {
  const record = signedSite({ id: "s-3", values: { pos: { OWN: "only-here" } } });
  lab.repository.add(recordBranch(sha256Hex("s-3")), signedFiles("sites/s-3.json", record), "record of s-3");
  await lab.pass(7);
  const { sites } = exportFleet(lab.hub.read());
  expect(sites.find(({ id }) => id === "s-3")?.sets).toEqual({ pos: ["OWN"] });
  expect(JSON.stringify(sites)).not.toContain("only-here");
});

test.each([
  ["a value", 1, "{ REPLICAS: 0 }"],
  ["a default", 0, "{}"],
])("%s that leaves no Pods pauses the run after its first wave", async (_, byDefault, values) => {
  const variables = { REPLICAS: { type: "integer", min: 0, max: 5, default: byDefault, settable: "hub" } } as const;
  const till = object("apps/v1", "Deployment", "shop", { spec: { replicas: "${REPLICAS}" } });
  lab.repository.commit("bundles/pos", filesOfBundle(signedBundle({ seq: 2, variables }, [till])), "1.1.0");
  for (const each of ["{ REPLICAS: 2 }", values]) {
    lab.deploy(rollout("1.1.0", `values: ${each}\n`));
    await lab.pass(20);
  }
  expect(valuesAt("s-2")).toEqual({ REPLICAS: 2 });
  expect(fleetView(lab.hub.read()).runs.at(-1)).toMatchObject({
    words: expect.stringContaining("has no Pods"),
    next: expect.stringMatching(
      /a mistake, run `skerry rollout revert pos .*all sites, run `skerry rollout resume pos /,
    ),
  });
});
