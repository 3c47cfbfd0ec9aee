import { expect, test } from "vitest";
import { logSourceOf } from "../../../agent/features/logs/log-source.ts";
import { readLogs } from "../../../agent/features/logs/read-logs.ts";
import { LOGS_MAX_BYTES, type LogQuery, siteLogs } from "../../../shared/contract/messages/site-logs.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { deployment, labSite, runningBundles } from "../reconcile/lab-site.ts";

const ALLOWED = { logs: { sites: {} } };
const refusal = (version: string) => ({ missing: expect.stringContaining(`pos ${version} does not allow logs`) });

function template(name: string, log: string, fate = "ready", restartPolicy = "Always"): JsonObject {
  const containers = [{ name: "main", image: IMAGE, env: [{ name: "LOG", value: log }] }];
  return { metadata: { labels: { app: name, "skerry.dev/test": fate } }, spec: { containers, restartPolicy } };
}

const app = (name: string, log: string, replicas = 1) =>
  deployment(name, "ready", { replicas, template: template(name, log) });

function job(name: string, log: string, fate: string, metadata: JsonObject = {}): KubeObject {
  const spec = { backoffLimit: 0, template: template(name, log, fate, "Never") };
  return { apiVersion: "batch/v1", kind: "Job", metadata: { name, namespace: "shop", ...metadata }, spec };
}

async function loggingSite() {
  const site = await labSite(undefined, {
    root: { bundles: [{ pattern: "pos*", keys: ["pos"], threshold: 1, epoch: 1, namespaces: ["shop"], kinds: ["*"] }] },
  });
  const logs = async (query: Partial<LogQuery>) => {
    const sources = runningBundles(site).map((bundle) => logSourceOf(bundle, null));
    return siteLogs.parse(await readLogs(sources, { of: "current", lines: 100, ...query }, site.kube));
  };
  return { ...site, logs, is: (state: string) => site.until(state, () => site.state() === state) };
}

test("logs leave only where the running version selects the site, and only those of its workloads", async () => {
  const { assign, is, logs, edit, lab } = await loggingSite();
  await edit(app("bank", "a secret"));
  const objects = [app("till", "one\ntwo\n\u001b[2Jthree"), app("db", "")];
  for (const [index, keys] of [{}, { logs: { sites: { ring: "another" } } }].entries()) {
    assign(index + 1, objects, keys);
    await is(`committed 1.${index}.0`);
    expect(await logs({ workload: "till" })).toEqual(refusal(`1.${index}.0`));
  }
  assign(3, objects, ALLOWED);
  await is("committed 1.2.0");
  expect(await logs({ workload: "Deployment/till", lines: 2 })).toMatchObject({
    logs: [{ lines: ["two", " [2Jthree"] }],
  });
  expect(await logs({ workload: "till", of: "previous" })).toMatchObject({
    logs: [{ notes: ["there is no log from before a restart; for an earlier Pod, try --crashed"], lines: [] }],
  });
  const missing = (words: string) => ({ missing: expect.stringContaining(words) });
  expect(await logs({})).toEqual(missing("name one of these workloads: deployment/"));
  expect(await logs({ workload: "bank" })).toEqual(missing("no such workload"));
  expect(await logs({ workload: "till", container: "other" })).toEqual(missing("no such Pod or container"));
  expect(await logs({ workload: "till", bundles: ["signs"] })).toEqual(missing("the site has none"));
  await edit({
    ...app("db", ""),
    metadata: { name: "db", namespace: "shop", labels: { "skerry.dev/bundle": "bank" } },
  });
  expect(await logs({ workload: "db" })).toEqual(missing("has no Pod"));
  lab.forbid.push({ user: "skerry", verb: "get", resource: "pods/log" });
  expect(await logs({ workload: "till" })).toEqual(missing("run `skerry-agent install` there again"));
});

test("an answer is bounded, and has the end of each log", async () => {
  const { assign, is, logs } = await loggingSite();
  assign(1, [app("till", `${"€".repeat(5_000)}\nthe end`, 8)], ALLOWED);
  await is("committed 1.0.0");
  const answer = await logs({});
  const log = { notes: ["only the last 10922 bytes"], lines: [expect.stringMatching(/^€+$/), "the end"] };
  expect(answer).toMatchObject({ more: 2, logs: Array.from({ length: 6 }, () => log) });
  expect(Buffer.byteLength(JSON.stringify(answer))).toBeLessThan(LOGS_MAX_BYTES + 2_000);
});

test("the failed version itself must allow its kept lines", async () => {
  const { assign, is, logs, until, names, hold, skip } = await loggingSite();
  const till = app("till", "open");
  assign(1, [till], { ...ALLOWED, health: { holdFor: "1h", deadline: "999d" } });
  const settle = (state: string) =>
    until(state, () => {
      skip(600_000);
      return hold()?.state === state;
    });
  await is("verifying 1.0.0");
  await settle("committed");
  assign(2, [till, job("migrate", "a password", "crash")]);
  await is("reverting 1.0.0");
  // Its Pods may still run.
  expect(await logs({ workload: "till" })).toEqual(refusal("1.1.0"));
  await settle("reverted");
  expect(await logs({ of: "failed" })).toEqual(refusal("1.1.0"));

  assign(3, [till, job("migrate", "no column price", "crash")], ALLOWED);
  await is("reverting 1.0.0");
  await until("pruned", async () => (await names("Job", "batch/v1")).length === 0);
  const kept = { logs: [{ failed: { version: "1.2.0" }, lines: ["no column price"] }] };
  expect([await logs({ of: "failed" }), await logs({ workload: "migrate" })]).toMatchObject([kept, kept]);
  expect(await logs({ workload: "till" })).toMatchObject({ logs: [{ lines: ["open"] }] });
});

test("a CronJob has the logs of its own Jobs", async () => {
  const { assign, is, logs, edit, until, kube } = await loggingSite();
  const ref = { apiVersion: "batch/v1", kind: "CronJob", name: "backup" };
  const spec = { schedule: "0 3 * * *", jobTemplate: { spec: { template: template("backup", "", "ready", "Never") } } };
  assign(1, [{ ...job("backup", "", "ready"), kind: "CronJob", spec }], ALLOWED);
  await is("committed 1.0.0");
  const uid = String((await kube.get({ ...ref, namespace: "shop" }))?.metadata["uid"]);
  await edit(job("backup-1", "a secret", "ready"));
  await edit(job("backup-2", "saved", "ready", { ownerReferences: [{ ...ref, uid, controller: true }] }));
  await until("logged", async () => JSON.stringify(await logs({})).includes("saved"));
  expect(await logs({})).toMatchObject({ logs: [{ lines: ["saved"] }] });
});
