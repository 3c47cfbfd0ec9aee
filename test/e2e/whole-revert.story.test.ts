/** `skerry revert` with a real hub, a real agent and a protected `main`. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { configMap, useBuildTools } from "../cli/build/chart-fleet.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Clone, PullRequests } from "../lab/git/pull-requests.ts";
import type { JoinStage } from "../lab/join/stage.ts";
import { waitFor } from "../support/wait.ts";
import { shopsByPullRequests } from "./pull-request-shops.ts";

useBuildTools();

const LONG = { timeout: 900_000 };
const undo = new Undo();
let stage: JoinStage;
let host: PullRequests;
let clusters: Cluster[];

beforeAll(async () => {
  ({ stage, host, clusters } = await shopsByPullRequests(undo, ["prod"]));
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

async function ship(change: string | ((clone: Clone) => unknown)): Promise<void> {
  host.merge(typeof change === "string" ? change : host.open(change));
  const key = ["--key", join(stage.fleet.keys, "pos")];
  const { code, text } = await host.job().skerry("apply", ...key, "--watch", "--timeout", "3m");
  expect(code, text).toBe(0);
}

function addBundle(clone: Clone, name: string, content = "manifests: ."): void {
  const policy = "scope: [{ sites: {} }]\nhealth: { holdFor: 1s, deadline: 3m }\n";
  const source = `kind: BundleSource/v1\nname: ${name}\nversion: 1.0.0\ncontent: { ${content} }\n${policy}`;
  clone.write(`bundles/${name}/bundle.yaml`, source);
  const manifest = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: shop }\ndata: { text: good }\n`;
  clone.write(`bundles/${name}/text.yaml`, manifest);
  clone.write(`rollouts/${name}.yaml`, `kind: Rollout/v1\nbundle: ${name}\nversion: 1.0.0\nsites: {}\nwaves: []\n`);
}

const spoil = (name: string) => (clone: Clone) => clone.edit(`bundles/${name}/text.yaml`, "good", "bad");
const textIn = (branch: string, name: string) => host.origin.git("show", `${branch}:bundles/${name}/text.yaml`);
const revert = (clone: Clone, name: string, ...more: string[]) =>
  clone.skerry("revert", name, "--reason", "wrong text", ...more);

function expectAtSite(name: string, text: string): Promise<unknown> {
  const path = `/api/v1/namespaces/shop/configmaps/${name}`;
  return waitFor(async () =>
    expect((await ask(clusters[0] as Cluster, "GET", path)).body).toMatchObject({ data: { text } }),
  );
}

test("a script changes no Git without a flag, and with --branch leaves the checkout alone", LONG, async () => {
  const name = "team-script";
  await ship((clone) => addBundle(clone, name));
  // This checkout is behind main, on another branch, and has work in the same file.
  const laptop = host.clone();
  laptop.git("switch", "--quiet", "--create", "my-work");
  laptop.git("commit", "--quiet", "--allow-empty", "-m", "My work");
  laptop.edit(`bundles/${name}/text.yaml`, "good", "mine");
  await ship(spoil(name));
  const everything = () => [laptop.git("for-each-ref"), host.origin.git("for-each-ref")];
  const work = () => [laptop.git("log", "-1", "--format=%H %D"), laptop.git("diff"), laptop.git("status", "--short")];
  const [before, workBefore] = [everything(), work()];

  const { code, text } = await revert(laptop, name);
  expect(code, text).toBe(0);
  expect(text).toContain(`skerry revert ${name} --to 1.0.0 --reason TEXT`);
  expect(text).not.toContain("bundle revert");
  await expectAtSite(name, "good");
  expect(everything()).toEqual(before);

  expect(await revert(laptop, name, "--push")).toEqual({ code: 1, text: expect.stringContaining("--branch NAME") });
  expect(await revert(laptop, name, "--branch", "trust")).toMatchObject({ code: 2 });
  expect(host.origin.git("for-each-ref")).toBe(before[1]);

  expect(await revert(laptop, name, "--branch", "undo", "-m", "T-1")).toMatchObject({ code: 0 });
  expect(host.origin.git("log", "--format=%s", "main..undo")).toBe("T-1");
  const pushed = host.origin.git("rev-parse", "undo");
  expect(await revert(laptop, name, "--branch", "undo")).toMatchObject({ code: 0 });
  expect(host.origin.git("rev-parse", "undo")).toBe(pushed);
  expect(work()).toEqual(workBefore);

  const ofOthers = host.open((clone) => clone.write("NOTES.md", "Mine.\n"));
  expect((await revert(laptop, name, "--branch", ofOthers)).text).toContain("has commits of people");

  await ship("undo");
  expect(textIn("main", name)).toContain("good");
  expect((await revert(laptop, name, "--push")).text).toContain("main has no change");
  await ship((clone) => clone.edit(`bundles/${name}/text.yaml`, "good", "better"));
  await expectAtSite(name, "better");
});

test("a person may decline, and gets the branch if main is protected", LONG, async () => {
  const name = "team-person";
  await ship((clone) => addBundle(clone, name));
  await ship(spoil(name));
  const refs = host.origin.git("for-each-ref");
  const laptop = host.clone();
  laptop.replies = ["y", ""];
  expect(await revert(laptop, name)).toEqual({ code: 0, text: expect.stringContaining("To take it out") });
  await expectAtSite(name, "good");
  expect(host.origin.git("for-each-ref")).toBe(refs);

  laptop.replies = ["m", "y"];
  expect(await revert(laptop, name)).toEqual({ code: 0, text: expect.stringContaining("main is protected") });
  expect([textIn("main", name), textIn(`revert/${name}-1.0.1`, name)]).toEqual([
    expect.stringContaining("bad"),
    expect.stringContaining("good"),
  ]);
  await ship(`revert/${name}-1.0.1`);
});

test("a person is asked before a file that another bundle reads is restored", LONG, async () => {
  const [name, menu] = ["team-shared", "common/menu.yaml"];
  await ship((clone) => {
    clone.write(menu, configMap("text: soup", "menu"));
    clone.write("common/kustomization.yaml", "namespace: shop\nresources: [menu.yaml]\n");
    for (const each of [name, "team-other"]) {
      addBundle(clone, each, "kustomize: .");
      clone.write(`bundles/${each}/kustomization.yaml`, `namePrefix: ${each}-\nresources: [text.yaml, ../../common]\n`);
    }
  });
  await ship((clone) => [spoil(name)(clone), clone.edit(menu, "soup", "salad")]);
  const owner = host.job();
  const question = "Also restore common/menu.yaml, which team-other also reads?";

  owner.replies = ["y", "m", "n"];
  expect(await revert(owner, name)).toEqual({ code: 1, text: expect.stringContaining(question) });
  expect(textIn("main", name)).toContain("good");
  expect(host.origin.git("show", `main:${menu}`)).toContain("salad");

  owner.replies = ["m", "y"];
  expect(await revert(owner, name)).toEqual({ code: 0, text: expect.stringContaining(question) });
  expect(host.origin.git("show", `main:${menu}`)).toContain("soup");
  // The checkout had seen all of main, so it has followed.
  expect(owner.read(menu)).toContain("soup");
  await ship(() => {});
  await expectAtSite("team-other-menu", "soup");
});
