import { describe, expect, it, onTestFinished } from "vitest";
import { neededRecords } from "../../../agent/sources/needed-content.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { ageIdentityFrom } from "../../../shared/crypto/age-key.ts";
import { sealValue, type ValuePlace } from "../../../shared/crypto/sealed-value.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { RERUN_ANNOTATION } from "../../../shared/render/job-reruns.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { box } from "../../support/secrets.ts";
import { deployment, labSite } from "./lab-site.ts";

const REF = { apiVersion: "v1", kind: "Secret", namespace: "shop", name: "db" };
const SECRET: KubeObject = {
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "db", namespace: "shop" },
  stringData: { url: "postgres://till:${DB_PASSWORD}@db/$${DB_PASSWORD}" },
};
const JOB = { apiVersion: "batch/v1", kind: "Job" };
const DECLARED = { secretVariables: ["DB_PASSWORD"] };

interface RecordOptions {
  floor?: number;
  place?: Partial<ValuePlace>;
  recipient?: string;
}

async function secretSite(others: KubeObject[] = []) {
  const site = await labSite();
  /** Each Job that the cluster has created. */
  const jobs = new Map<unknown, string>();
  const ends = new AbortController();
  onTestFinished(() => ends.abort());
  const onEvent = (event: object): void => {
    const { metadata } = "object" in event ? (event.object as KubeObject) : { metadata: null };
    if (metadata !== null) jobs.set(metadata["uid"], metadata.name);
  };
  void site.kube.watch(JOB, { signal: ends.signal, onEvent }).catch(() => {});
  const runs = (name: string) => [...jobs.values()].filter((each) => each === name).length;
  const give = (number: number, value: string, { floor, place, recipient = box.recipient }: RecordOptions = {}) => {
    const at = { site: "s-1", bundle: "pos", name: "DB_PASSWORD", ...place };
    const values = {
      DB_PASSWORD: { entry: String(number), sealed: sealValue(value, at, recipient, Buffer.alloc(32)) },
    };
    site.record({ number, values: withSecrets({}, { number, bundles: { pos: { values, ...(floor && { floor }) } } }) });
  };
  const password = async () => {
    const url = objectAt((await site.kube.get(REF)) ?? {}, "data")["url"];
    return /^postgres:\/\/till:(.*)@db\/\$\{DB_PASSWORD\}$/.exec(Buffer.from(String(url), "base64").toString())?.[1];
  };
  const assign = (record: number) => site.assign(1, [SECRET, ...others], DECLARED, { record });
  const reach = (state: string, value: string) =>
    site.until(`${state} with ${value}`, async () => site.hold()?.state === state && (await password()) === value);
  /** Starts a version with this record that never gets healthy, and lets its deadline pass. */
  const fail = async (record: number, value: string) => {
    site.assign(2, [SECRET, ...others, deployment("till", "stuck")], DECLARED, { record });
    await reach("verifying", value);
    site.now({ assignment: null });
    site.restart();
    site.skip(61_000);
  };
  give(2, "first ${HOME}");
  assign(2);
  await reach("committed", "first ${HOME}");
  return { site, give, password, assign, reach, fail, runs };
}

it("a rotation starts with its assignment, and the hub can revert it", async () => {
  const { site, give, password, assign, reach } = await secretSite();
  give(3, "second");
  await site.run();
  expect(await password()).toBe("first ${HOME}");
  assign(3);
  await reach("committed", "second");
  give(4, "third");
  site.cache.deleteRecordsExcept(neededRecords(site.cache, null));
  assign(2);
  await reach("committed", "first ${HOME}");
  const stored = [site.hold(), site.cache.inventory("pos"), site.cache.nextEventBatch(100), await site.run()];
  expect(JSON.stringify(stored)).not.toMatch(/first|second|cG9zdGdyZXM6/);
});

it("a rollback without the hub restores the older value", async () => {
  const { give, reach, fail } = await secretSite();
  give(3, "second");
  await fail(3, "second");
  await reach("reverted", "first ${HOME}");
});

it("a floor forbids the return by the hub, and allows one to its own record", async () => {
  const { site, give, password, assign, reach } = await secretSite();
  give(3, "second", { floor: 3 });
  assign(3);
  await reach("committed", "second");
  site.restart();
  assign(2);
  await site.until("refused", () => site.refusals().includes("floor"));
  expect(await password()).toBe("second");
  give(4, "third", { floor: 3 });
  assign(4);
  await reach("committed", "third");
  assign(3);
  await reach("committed", "second");
});

it("a floor forbids the rollback, and a further rotation repairs the site", async () => {
  const { site, give, assign, reach, fail } = await secretSite();
  give(3, "second", { floor: 3 });
  await fail(3, "second");
  await reach("stuck", "second");
  expect(site.hold()?.failed.at(-1)?.words).toContain("record 3 forbids older values");
  give(4, "third", { floor: 3 });
  assign(4);
  await reach("committed", "third");
});

it("a value that is missing, or for another site, bundle, variable or box, is refused", async () => {
  const { site, give, password, assign } = await secretSite();
  const recipient = ageIdentityFrom(Buffer.alloc(32, 1)).recipient;
  const wrong = [{ place: { site: "s-2" } }, { place: { bundle: "shop" } }, { place: { name: "PIN" } }, { recipient }];
  for (const [index, options] of [...wrong, null].entries()) {
    if (options === null) site.record({ number: 3 + index });
    else give(3 + index, "of another", options);
    assign(3 + index);
    await site.run();
    expect([site.hold()?.running.record, await password()]).toEqual([2, "first ${HOME}"]);
  }
  expect(new Set(site.refusals())).toEqual(new Set(["record", "key", "variable"]));
});

describe("a Job that reads a secret variable", () => {
  function job(name: string, runsAgain: boolean, key = "url", fate = "ready"): KubeObject {
    const env = [{ name: "DB", valueFrom: { secretKeyRef: { name: "db", key, optional: true } } }];
    const spec = { restartPolicy: "Never", containers: [{ name: "till", image: IMAGE, env }] };
    const metadata = { name, namespace: "shop", annotations: { [RERUN_ANNOTATION]: String(runsAgain) } };
    return {
      ...JOB,
      metadata,
      spec: { backoffLimit: 0, template: { metadata: { labels: { "skerry.dev/test": fate } }, spec } },
    };
  }
  const JOBS = [job("make-user", true), job("migrate", false), job("other-key", true, "user")];

  it("runs once for each new value and for a revert, and a migration never", async () => {
    const { site, give, assign, reach, runs } = await secretSite(JOBS);
    const counts = () => JOBS.map(({ metadata }) => runs(metadata.name));
    give(3, "second");
    assign(3);
    await reach("committed", "second");
    expect(counts()).toEqual([2, 1, 1]);
    site.restart();
    give(4, "second");
    assign(4);
    await site.until("record 4", () => site.hold()?.committed?.record === 4);
    expect(counts()).toEqual([2, 1, 1]);
    assign(2);
    await reach("committed", "first ${HOME}");
    expect(counts()).toEqual([3, 1, 1]);
  });

  it("runs again where an older agent recorded its first run", async () => {
    const { site, give, assign, reach, runs } = await secretSite(JOBS);
    const state = site.hold();
    for (const record of state?.jobs ?? []) delete record.secretValues;
    if (state) site.cache.saveBundleState(state);
    site.restart();
    await site.run();
    expect(runs("make-user")).toBe(1);
    give(3, "second");
    assign(3);
    await reach("committed", "second");
    expect([runs("make-user"), runs("migrate")]).toEqual([2, 1]);
  });

  it.each([
    ["second", 3],
    ["first ${HOME}", 2],
  ])("runs in a rollback only if that changes its value: from %s, %i runs", async (value, count) => {
    const { give, reach, fail, runs } = await secretSite(JOBS);
    give(3, value);
    await fail(3, value);
    await reach("reverted", "first ${HOME}");
    expect([runs("make-user"), runs("migrate")]).toEqual([count, 2]);
  });

  it("runs in a rollback if an interrupted update had run it with another value", async () => {
    const { site, give, reach, runs } = await secretSite(JOBS);
    give(3, "second");
    site.assign(2, [SECRET, ...JOBS, deployment("till", "stuck")], DECLARED, { record: 3 });
    await reach("verifying", "second");
    expect(runs("make-user")).toBe(2);
    site.assign(3, [SECRET, deployment("till", "stuck")], DECLARED, { record: 3 });
    await site.until("the next version", () => site.state().endsWith("1.2.0"));
    site.skip(61_000);
    await reach("reverted", "first ${HOME}");
    expect([runs("make-user"), runs("migrate")]).toEqual([3, 2]);
  });

  it("fails the rotation if it fails, and then runs with the old value", async () => {
    const { site, give, reach, runs } = await secretSite();
    const fated = job("make-user", true, "url", "${FATE}");
    const assign = (record: number, FATE: string) => {
      const variables = { FATE: { enum: ["ready", "crash"], settable: "hub" as const } };
      site.assign(2, [SECRET, fated], { ...DECLARED, variables }, { record, values: { FATE } });
    };
    assign(2, "ready");
    await site.until("committed", () => site.state() === "committed 1.1.0");
    give(3, "second");
    assign(3, "crash");
    await reach("reverted", "first ${HOME}");
    expect([runs("make-user"), site.hold()?.jobs?.at(-1)?.result]).toEqual([3, "complete"]);
  });
});
