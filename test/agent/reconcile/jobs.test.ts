import { describe, expect, it, onTestFinished } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Journal } from "../../../shared/ports.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { deployment, labSite } from "./lab-site.ts";
import { killedOnItsWay, mortal } from "./mortal.ts";

const JOB = { apiVersion: "batch/v1", kind: "Job" };

/** A migration Job that succeeds, fails, or runs without end. */
function migration(fate: "ready" | "crash" | "stuck", name = "migrate"): KubeObject {
  const spec = { restartPolicy: "Never", containers: [{ name: "till", image: IMAGE }] };
  const template = { metadata: { labels: { "skerry.dev/test": fate } }, spec };
  const metadata = { name, namespace: "shop" };
  return { ...JOB, metadata, spec: { backoffLimit: 0, ttlSecondsAfterFinished: 0, template } };
}

const FIRST: Partial<BundleManifest> = { phases: [{ name: "migrate", objects: { kind: "Job" } }] };
const [a, b] = [configMap("one", { text: "a" }), configMap("one", { text: "b" })];

/** A site that has committed its first version. */
async function site(journal?: Journal) {
  const made = await labSite(journal);
  /** One for each run of a migration. */
  const uids = new Set<string>();
  const ends = new AbortController();
  onTestFinished(() => ends.abort());
  void made.kube
    .watch(JOB, {
      signal: ends.signal,
      onEvent: (event) => {
        if ("object" in event) uids.add(String(event.object.metadata["uid"]));
      },
    })
    .catch(() => {});
  made.assign(1, [a]);
  await made.until("committed", () => made.state() === "committed 1.0.0");
  return {
    ...made,
    ran: () => uids.size,
    jobs: () => made.names(JOB.kind, JOB.apiVersion),
    removeJob: async () => {
      const ref = { ...JOB, namespace: "shop", name: "migrate" };
      const uid = String((await made.kube.get(ref))?.metadata["uid"]);
      await made.kube.remove(ref, { uid, propagation: "Background" });
    },
    begun: () => made.until("begun", () => (made.hold()?.jobs ?? []).some(({ uid }) => uid !== null)),
    rests: (state: string) =>
      made.until(state, async () => (await made.run())?.drifted === 0 && made.state() === state),
    told: (kind: string) => made.cache.nextEventBatch(200).filter((event) => event.kind === kind),
  };
}

describe("a Job of a bundle", () => {
  it("waits for all other objects if its phase follows one without `objects`", async () => {
    const { assign, rests, ran, data, until, run } = await site();
    const last: Partial<BundleManifest> = { phases: [{ name: "rest" }, { name: "warm", objects: { kind: "Job" } }] };
    assign(2, [migration("ready"), deployment("till", "stuck"), b], last);
    await until(
      "waits",
      async () => (await run())?.waitingOn?.includes("phase rest is not complete: apps/v1") === true,
    );
    expect([ran(), await data("one")]).toEqual([0, { text: "b" }]);
    assign(3, [migration("ready"), deployment("till", "ready"), b], last);
    await rests("committed 1.2.0");
    expect(ran()).toBe(1);
  });

  it("runs once, before the next phase, and is deleted after its result is stored", async () => {
    const { assign, rests, hold, jobs, data, ran, restart, remove, until, names, run, events } = await site();
    assign(2, [migration("ready"), b], FIRST);
    await rests("committed 1.1.0");
    expect([await jobs(), await data("one"), ran()]).toEqual([[], { text: "b" }, 1]);
    expect(hold()?.jobs).toMatchObject([{ version: "1.1.0", uid: expect.any(String), result: "complete" }]);
    // Neither a restart nor healing is an update.
    restart();
    await until("seen again", async () => (await run())?.summary.healthy === 2);
    await remove("one");
    await until("healed", async () => (await names()).length === 1);
    expect([await jobs(), ran(), events().filter((event) => event.includes("Job"))]).toEqual([[], 1, []]);
  });

  it("runs at a site that has committed nothing, also if a higher version failed there first", async () => {
    const { assign, until, state, hold } = await labSite();
    assign(2, [migration("crash"), b], FIRST);
    await until("failed", () => state() === "failed 1.1.0");
    assign(1, [migration("ready"), a], FIRST);
    await until("committed", () => state() === "committed 1.0.0");
    expect(hold()?.jobs).toMatchObject([{ version: "1.0.0", result: "complete" }]);
  });

  it("runs again if the site goes back to the version after it has removed the bundle", async () => {
    const { assign, rests, ran } = await site();
    assign(2, [migration("ready"), b], FIRST);
    await rests("committed 1.1.0");
    assign(3, [], { remove: true, files: [] });
    await rests("committed 1.2.0");
    assign(2, [migration("ready"), b], FIRST, { back: true });
    await rests("committed 1.1.0");
    expect(ran()).toBe(2);
  });

  it("runs again with the next version, and not in a rollback", async () => {
    const { assign, rests, ran } = await site();
    assign(2, [migration("ready"), b], FIRST);
    await rests("committed 1.1.0");
    assign(3, [migration("ready"), a], FIRST);
    await rests("committed 1.2.0");
    expect(ran()).toBe(2);
    assign(2, [migration("ready"), b], FIRST, { back: true });
    await rests("committed 1.1.0");
    expect(ran()).toBe(2);
  });

  it("that fails causes a rollback, and is reported", async () => {
    const { assign, rests, jobs, data, told, hold, ran } = await site();
    assign(2, [migration("crash"), b], FIRST);
    await rests("reverted 1.0.0");
    expect([await jobs(), await data("one"), ran()]).toEqual([[], { text: "a" }, 1]);
    const words =
      "container till exited with code 1, in batch/v1 Job shop/migrate; phase migrate: has failed; Jobs that ran: shop/migrate of 1.1.0: failed";
    expect(told("reverting")).toMatchObject([{ code: "unhealthy", words }]);
    expect(hold()?.jobs).toMatchObject([{ version: "1.1.0", result: "failed" }]);
  });

  it("that is complete is named when its version fails later, and runs again in a retry", async () => {
    const { assign, rests, until, state, skip, told, ran } = await site();
    assign(2, [migration("ready"), deployment("till", "stuck")], FIRST);
    await until("verifying", () => state() === "verifying 1.1.0");
    skip(60_000);
    await rests("reverted 1.0.0");
    expect(told("reverting")[0]?.words).toContain("; Jobs that ran: shop/migrate of 1.1.0: complete");
    assign(2, [migration("ready"), deployment("till", "stuck")], FIRST, { retry: true, run: "pos-2" });
    await until("verifying", () => state() === "verifying 1.1.0");
    expect(ran()).toBe(2);
  });

  it("is stopped when its version fails", async () => {
    const { assign, rests, skip, begun, jobs } = await site();
    assign(2, [migration("stuck"), b], FIRST);
    await begun();
    skip(60_000);
    await rests("reverted 1.0.0");
    expect(await jobs()).toEqual([]);
  });

  it("can complete while the agent is stopped", async () => {
    const { assign, rests, begun, restart, kube, until, ran, jobs } = await site();
    assign(2, [migration("ready"), b], FIRST);
    await begun();
    await until("done", async () => {
      const job = await kube.get({ ...JOB, namespace: "shop", name: "migrate" });
      return JSON.stringify(job?.["status"] ?? "Complete").includes("Complete");
    });
    restart();
    await rests("committed 1.1.0");
    expect([ran(), await jobs()]).toEqual([1, []]);
  });

  it("that was deleted before its end leaves the site stuck until a retry", async () => {
    const { assign, begun, until, state, removeJob, restart, run, told, ran, data } = await site();
    assign(2, [migration("stuck"), b], FIRST);
    await begun();
    await removeJob();
    await until("stuck", () => state() === "stuck 1.1.0");
    const words = "batch/v1 Job shop/migrate disappeared before its result was seen: check whether it did its work";
    expect((await run())?.waitingOn).toBe(words);
    expect(told("failed")).toMatchObject([{ code: "not-found", words: expect.stringContaining(words.slice(0, 100)) }]);
    restart();
    await until("seen", async () => (await run())?.waitingOn === words);
    expect([state(), await data("one"), ran()]).toEqual(["stuck 1.1.0", { text: "a" }, 1]);
    assign(2, [migration("stuck"), b], FIRST, { retry: true, run: "pos-2" });
    await until("begun again", () => ran() === 2);
    expect(state()).toBe("applying 1.1.0");
  });

  it("runs once, wherever the agent is killed", async () => {
    const hit = new Set<string>();
    for (let point = 0, done = false; !done; point += 1) {
      const life = mortal();
      const made = await site(life.journal);
      const { jobs, data, ran } = made;
      made.assign(2, [migration("ready"), b], FIRST);
      const diedAt = await killedOnItsWay(made, life, point, "committed 1.1.0");
      done = diedAt === "";
      hit.add(diedAt);
      await made.rests("committed 1.1.0");
      expect([await jobs(), await data("one"), ran()], diedAt).toEqual([[], { text: "b" }, 1]);
      expect(made.cache.inventory("pos").map(({ object, state }) => [object.name, state])).toEqual([
        ["one", "applied"],
      ]);
      expect(made.hold()?.jobs, diedAt).toMatchObject([{ result: "complete" }]);
    }
    const effects = [
      "state.begin",
      "inventory.intend",
      "kube.apply",
      "kube.delete",
      "inventory.settle",
      "state.commit",
    ];
    const places = ["before", "between", "after"];
    expect([...hit]).toEqual(
      expect.arrayContaining(effects.flatMap((effect) => places.map((place) => `${place} ${effect}`))),
    );
  });
});
