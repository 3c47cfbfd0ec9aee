/** The built programs run two shops behind a protected `main`. The tests build on each other. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { ask } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Clone } from "../lab/git/pull-requests.ts";
import { waitFor } from "../support/wait.ts";
import { shopsByPullRequests } from "./pull-request-shops.ts";

const LONG = { timeout: 900_000 };
const SLOWLY = { everyMs: 1000 };
const undo = new Undo();
let shops: Awaited<ReturnType<typeof shopsByPullRequests>>;

beforeAll(async () => {
  shops = await shopsByPullRequests(undo, ["prod", "prod"]);
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

const tagged = (tag: number): string => `${tag}@sha256:${String(tag).repeat(64)}`;
const key = (): string[] => ["--key", join(shops.stage.fleet.keys, "pos")];

function writeTill(clone: Clone, tag: number, price: string): void {
  const labels = { app: "till" };
  const till = { name: "till", image: `registry.example/till:${tagged(tag)}`, env: [{ name: "PRICE", value: price }] };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [till] } } };
  const metadata = { name: "till", namespace: "shop" };
  clone.write("bundles/pos/till.yaml", JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec }));
}

async function succeed(clone: Clone, ...args: string[]): Promise<string> {
  const { code, text } = await clone.skerry(...args);
  expect(code, text).toBe(0);
  return text;
}

function ship(change: (clone: Clone) => unknown): Promise<string> {
  shops.host.merge(shops.host.open(change));
  return succeed(shops.host.job(), "apply", ...key());
}

function untilRun(expected: object): Promise<unknown> {
  const last = async () => ((await shops.stage.get("/api/v1/rollouts?last=1")) as RolloutList).runs[0];
  return waitFor(async () => expect(await last()).toMatchObject(expected), SLOWLY);
}

/** Each text has the tag and the price of one shop. */
function untilTills(...expected: string[]): Promise<unknown> {
  const tillOf = async (cluster: (typeof shops.clusters)[number]): Promise<string> => {
    const { body } = await ask(cluster, "GET", "/apis/apps/v1/namespaces/shop/deployments/till");
    return [/till:(\d)@/, /"value":"(\w+)"/].map((pattern) => pattern.exec(JSON.stringify(body))?.[1]).join(" ");
  };
  return waitFor(
    async () => expect((await Promise.all(shops.clusters.map(tillOf))).toSorted()).toEqual(expected),
    SLOWLY,
  );
}

test("the fast lane shortens the soaks of a first installation, and of no other change", LONG, async () => {
  const { host } = shops;
  const laptop = host.clone();
  const settings = "content: { manifests: . }\nscope: [{ sites: {} }]\nhealth: { holdFor: 1s }\n";
  laptop.write("bundles/pos/bundle.yaml", `kind: BundleSource/v1\nname: pos\nversion: 1.0.0\n${settings}`);
  writeTill(laptop, 1, "old");
  const first = await succeed(laptop, "release", "pos", "--lane", "fast", "--branch", "first", ...key());
  expect(first).toContain("pos takes the fast lane");
  host.merge("first");
  await untilRun({ isFast: true, heldBy: [{ reason: "soaking" }], waves: [{ soakSeconds: 900 }, {}] });
  expect(await succeed(laptop, "rollout", "promote", "pos", "--wave", "first", "--reason", "a test")).toContain("fast");
  await untilRun({ phase: "completed" });

  expect(await ship((clone) => writeTill(clone, 1, "new"))).toContain(
    "the fast lane of pos was for an earlier version",
  );
  await untilRun({ version: "1.0.1", waves: [{ soakSeconds: 3600 }, {}] });
  await untilTills("1 new", "1 old");
  const hurried = host.open((clone) => [
    writeTill(clone, 2, "new"),
    clone.edit("rollouts/pos.yaml", /$/, "lane: fast\n"),
  ]);
  const refusal = /changes of 1\.0\.1.*`base: 1\.0\.0`.*carried-change:pos/s;
  expect(await host.check(hurried)).toMatchObject({ code: 1, text: expect.stringMatching(refusal) });
});

test("a hotfix of four lines passes the version in its waves, and leaves nothing to undo", LONG, async () => {
  const images = `images: [{ name: registry.example/till, tag: "${tagged(2)}" }]`;
  const hotfix = `kind: BundleSource/v1\nname: pos\nbase: 1.0.0\n${images}\n`;
  const shipped = await ship((clone) => clone.write("bundles/pos-hotfix/bundle.yaml", hotfix));
  expect(shipped).toMatch(/1\.0\.0 -> 1\.0\.1-hotfix\.1.*1\.0\.1 stays at s-\d/s);
  await untilRun({ version: "1.0.1-hotfix.1", phase: "completed" });
  await untilTills("1 new", "2 old");
  const waiting = { message: expect.stringContaining("would take away the fix") };
  expect(await shops.stage.get("/api/v1/rollouts")).toMatchObject({ rollouts: [{ isStopped: false, waiting }] });

  const lacking = await shops.host.check(shops.host.open((clone) => writeTill(clone, 1, "newer")));
  expect(lacking).toMatchObject({ code: 1, text: expect.stringContaining("lost-fix:1.0.1-hotfix.1") });

  await ship((clone) => writeTill(clone, 2, "new"));
  await untilRun({ version: "1.0.2", heldBy: [{ reason: "soaking" }] });
  const main = shops.host.clone();
  expect(main.read("rollouts/pos.yaml")).not.toContain("keep");
  expect(existsSync(join(main.folder, "bundles/pos-hotfix"))).toBe(false);
});
