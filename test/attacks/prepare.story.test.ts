import { expect, it } from "vitest";
import type { Assignment } from "../../shared/contract/messages/assignment.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import type { PreparedRevision } from "../../shared/contract/messages/report.ts";
import { verifyDiff } from "../../shared/verify/diff.ts";
import { configMap, type SignedBundle, signedBundle } from "../support/fleet.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, attackedSite, untilCommitted, untilReported, untilRunning, v } from "./site.ts";

/**
 * The agent prepares a version: it reports the result of a dry run, changes nothing, and sends the
 * diff to a hub that asks.
 */

const CONFIG_MAP = "/api/v1/namespaces/shop/configmaps/till";
const EXPIRES = "2099-01-01T00:00:00Z";
let number = 0;

function itemOf(
  { document, digest }: SignedBundle,
  mode: Assignment["mode"],
  changes: Partial<Assignment> = {},
): Assignment {
  const { name, version, epoch, seq } = JSON.parse(Buffer.from(document.body).toString());
  const rest = { record: 1, run: "r-1", wave: "all", values: {}, reportEvery: "1s", ...changes };
  return { bundle: name, version, digest, pair: [epoch, seq], mode, ...rest };
}

async function assign(site: AttackedSite, ...items: Assignment[]): Promise<void> {
  number += 1;
  const set = { fleet: "shops", site: "s-1", term: 1, number, root: 1, expires: EXPIRES, items };
  await site.hub.send("down/assign", set, { retain: true });
}

function untilPrepared(site: AttackedSite, { digest }: SignedBundle, record = 1): Promise<PreparedRevision> {
  return waitFor(() => {
    const prepared = site.hub.reports.at(-1)?.prepared?.[0];
    if (prepared?.digest === digest.slice(0, 32) && prepared.record === record) return prepared;
    throw new Error(`not prepared: ${JSON.stringify(prepared)}`);
  });
}

async function askDiff(site: AttackedSite, hash: string, id: string): Promise<Diff | undefined> {
  await site.hub.send("down/ask", { id, what: "diff", diff: hash, deadline: EXPIRES });
  await waitFor(() => expect(site.hub.answers.map((answer) => answer.id)).toContain(id));
  return site.hub.answers.find((answer) => answer.id === id)?.diff;
}

it("reports that a version is ready before anything is installed, and then runs it", async () => {
  const site = await attackedSite();
  site.owner.publish(v(1));
  await assign(site, itemOf(v(1), "prepare"));
  const prepared = await untilPrepared(site, v(1));
  expect(prepared).toMatchObject({ values: "", record: 1, diff: expect.stringMatching(/^[0-9a-f]{32}$/) });
  expect(prepared).not.toHaveProperty("code");
  expect(site.hub.reports.at(-1)?.items).toEqual([]);
  expect(await site.greeting()).toBe(null);
  const diff = verifyDiff(await askDiff(site, prepared.diff ?? "", "q-1"), prepared.diff ?? "", "s-1");
  expect(diff).toEqual({
    objects: [{ object: "v1 ConfigMap shop/till", action: "create", fields: [{ path: "/data/greeting", to: '"v1"' }] }],
    unchanged: 0,
  });
  await waitFor(() => expect(site.events("prepared")).toHaveLength(1));
  await assign(site, itemOf(v(1), "run"));
  await untilCommitted(site, v(1));
  expect(site.item()?.marks).toEqual([
    [1, 1],
    [1, 1],
  ]);
  expect(site.hub.reports.at(-1)).not.toHaveProperty("prepared");
});

it("heals the running version while the next one is prepared, and repeats a dry run only after a change", async () => {
  const site = await attackedSite();
  for (const bundle of [v(1), v(2)]) site.owner.publish(bundle);
  await assign(site, itemOf(v(1), "run"));
  await untilCommitted(site, v(1));
  const configMaps = async () => (await site.kube("GET", "/api/v1/configmaps")).body["items"];
  const before = await configMaps();
  await assign(site, itemOf(v(1), "run"), itemOf(v(2), "prepare"));
  const { diff = "" } = await untilPrepared(site, v(2));
  expect(await configMaps()).toEqual(before);
  expect(site.item()?.marks).toEqual([
    [1, 1],
    [1, 1],
  ]);
  await site.kube("PATCH", CONFIG_MAP, { data: { greeting: "edited" } });
  await untilRunning(site, "v1");
  const { patch } = site.cluster.state().requests;
  await site.stop();
  site.hub.reports.length = 0;
  await site.start();
  await waitFor(() => {
    const report = site.hub.reports.at(-1);
    expect([report?.prepared?.[0]?.diff, report?.items[0]?.state]).toEqual([diff, "committed"]);
  });
  expect(site.cluster.state().requests["patch"]).toBe(patch);
  await assign(site, itemOf(v(1), "run"));
  await waitFor(() => expect(site.hub.reports.at(-1)).not.toHaveProperty("prepared"));
  expect(await askDiff(site, diff, "q-gone")).toBeUndefined();
});

it("reports why a version is not ready, with the code that would refuse its start", async () => {
  const site = await attackedSite();
  const codeOf = async (bundle: SignedBundle, record = 1) => {
    await assign(site, itemOf(bundle, "prepare", { record }));
    return (await untilPrepared(site, bundle, record)).code;
  };
  const forOtherSites = v(2, { scope: [{ sites: { ring: "north" } }] });
  const invalid = signedBundle({ seq: 3 }, [configMap("till", { greeting: 1 as unknown as string })]);
  const dependent = v(4, { requires: [{ bundle: "base", atLeast: "1.0.0" }] });
  for (const bundle of [forOtherSites, invalid, dependent]) site.owner.publish(bundle);
  expect(await codeOf(forOtherSites)).toBe("scope");
  expect(await codeOf(invalid)).toBe("kube");
  expect(await codeOf(dependent)).toBe("requires");
  expect(await codeOf(dependent, 7)).toBe("record");
  const refused = site.events("prepared").find(({ code }) => code === "kube");
  expect(refused?.words).toMatch(/^v1 ConfigMap shop\/till: /);
  expect(await site.greeting()).toBe(null);
});

it("answers each retry with a new dry run, and never with the answer from before it", async () => {
  const site = await attackedSite();
  site.owner.publish(v(1));
  const firstAnswer = async (changes: Partial<Assignment>) => {
    await assign(site, itemOf(v(1), "prepare", changes));
    const answers = () =>
      site.hub.reports.flatMap(({ assignment, prepared = [] }) => (assignment?.[1] === number ? prepared : []));
    await waitFor(() => expect(answers()).not.toEqual([]));
    return answers()[0]?.code ?? "ready";
  };
  const inTheWay = { ...configMap("till", { greeting: "own" }), immutable: true };
  expect((await site.kube("POST", "/api/v1/namespaces/shop/configmaps", inTheWay, "application/json")).status).toBe(
    201,
  );
  expect(await firstAnswer({})).toBe("kube");
  expect(await firstAnswer({ retry: true, run: "again-1" })).toBe("kube");
  await site.kube("DELETE", CONFIG_MAP);
  expect(await firstAnswer({ retry: true, run: "again-2" })).toBe("ready");
  await waitFor(() => expect(site.events("prepared").map(({ code }) => code)).toEqual(["kube", "kube", undefined]));
});

it("sends a diff only for the right hash, and limits how often", async () => {
  const site = await attackedSite();
  site.owner.publish(v(1));
  await assign(site, itemOf(v(1), "prepare"));
  const { diff = "" } = await untilPrepared(site, v(1));
  expect(await askDiff(site, "f".repeat(32), "q-other")).toBeUndefined();
  const questions = Array.from({ length: 200 }, (_, index) => ({ id: `q-${index}`, what: "diff", diff }));
  await Promise.all(questions.map((question) => site.hub.send("down/ask", { ...question, deadline: EXPIRES })));
  // The site handles messages in their order: once it has this set, it has seen all questions.
  await assign(site);
  await untilReported(site, { assignment: [1, number] });
  expect(site.hub.answers.length).toBeLessThanOrEqual(12);
  expect(site.hub.answers.length).toBeGreaterThan(1);
});
