import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { harmsIn, ONE_SIGNER } from "../release/release-fleet.ts";
import { replicas, rolloutYaml, SOURCE, SOURCE_YAML, splitRollout, TILL, team } from "./team.ts";

const ROLLOUT = "rollouts/pos.yaml";
/** The build warns that this annotation of Flux has no effect. */
const marked = (name: string, value: string) => (clone: Clone) => {
  const metadata = `{ name: ${name}, namespace: shop, annotations: { kustomize.toolkit.fluxcd.io/${name}: ${value} } }`;
  clone.edit(TILL, /^/, `apiVersion: v1\nkind: ConfigMap\nmetadata: ${metadata}\n---\n`);
};

test("a warning is at the top of the comment only if the pull request causes it", async () => {
  const { host, ship } = await team();
  const device = "$&\n          resources: { limits: { example.com/printer: 1 } }";
  await ship((clone) => [marked("ssa", "merge")(clone), clone.edit(TILL, /image: .*/, device)]);
  const { markdown } = await host.check(
    host.open((clone) => [clone.edit(TILL, "till:1.4.2", "till:1.5.0"), marked("force", "enabled")(clone)]),
  );
  const [top = "", folded] = markdown.split("<details>");
  expect(top.match(/^(?:warning|reminder|not checked): .*/gm)).toEqual([expect.stringContaining("force")]);
  expect(folded).toMatch(/reminder: .*starts a new Pod.*reminder: .*shop\/ssa.*not checked/s);
});

test("the plan warns when a rollout file loses its waves or its soaks", async () => {
  const { host } = await team();
  const waves = (text: string) => (clone: Clone) => clone.edit(ROLLOUT, /waves: .*/, `waves: [${text}]`);
  const warnings = async (change: (clone: Clone) => unknown) =>
    (await host.check(host.open(change))).text.match(/^warning: .*/gm) ?? [];
  host.merge(host.open(waves("{ name: lab, sites: { env: staging }, soak: 2h }, { name: rest }")));
  expect(await warnings((clone) => [replicas(3)(clone), waves("{ name: all }")(clone)])).toEqual([
    expect.stringContaining("rollouts/pos.yaml loses its waves"),
    expect.stringMatching(/had soaks of 2 h.* keeps none/),
  ]);
  expect(await warnings(waves("{ name: lab, take: 1 }"))).toEqual([expect.stringContaining("keeps none")]);
  expect(await warnings(waves("{ name: first, take: 1, soak: 3h }"))).toEqual([]);
  const all = waves("{ name: lab, upTo: 100%, soak: 2h }, { name: rest }");
  const renamed = (clone: Clone) => [all(clone), clone.git("mv", ROLLOUT, "rollouts/till.yaml")];
  expect(await warnings(renamed)).toEqual([expect.stringContaining("rollouts/till.yaml loses its waves")]);
});

test("the plan names the sites that no rollout file selects any more", async () => {
  const { host } = await team();
  const plan = async (change: (clone: Clone) => unknown) => (await host.check(host.open(change))).text;
  expect(await plan((clone) => clone.write(ROLLOUT, rolloutYaml("pos", "env: staging")))).toMatch(
    /warning: rollouts\/pos.yaml no longer selects s-2, s-3.*keep pos 1.4.2/,
  );
  const split = host.open((clone) => splitRollout(clone, "pos"));
  expect((await host.check(split)).text).not.toContain("no longer selects");
  host.merge(split);
  expect(await plan((clone) => clone.git("rm", "rollouts/staging.yaml"))).toContain("no longer selects s-1,");
});

test("the plan of a promotion fails if it passes over a migration", async () => {
  const { host, ship } = await team(ONE_SIGNER.replace('"*.apps"', '"*.apps", "*.batch"'));
  const job = (name: string) => (clone: Clone) => {
    const pod = `{ restartPolicy: Never, containers: [{ name: main, image: "example.com/db:1@sha256:${"ab".repeat(32)}" }] }`;
    const text = `apiVersion: batch/v1\nkind: Job\nmetadata: { name: ${name}, namespace: shop }\nspec: { template: { spec: ${pod} } }\n`;
    clone.write("bundles/pos/manifests/job.yaml", text);
  };
  const promotion = async (version: string) =>
    (await host.check(host.open((clone) => clone.edit(ROLLOUT, "1.4.2", version)))).text;
  await ship((clone) => [splitRollout(clone, "staging"), job("migrate-prices")(clone)]);
  const accept = "accept: [skipped-migration:shop/migrate-prices]\n";
  await ship((clone) => [job("warm-cache")(clone), clone.edit(SOURCE, /$/, accept)]);
  expect(await promotion("1.4.4")).not.toContain("never run");
  await ship((clone) => clone.edit(SOURCE, accept, ""));
  expect(await promotion("1.4.3")).not.toContain("never run");
  expect(await promotion("1.4.4")).toMatch(/error: policy: 1.4.4 drops .*migrate-prices of 1.4.3/);
});

test("the plans of a version and of its promotion fail for losses, also in another bundle", async () => {
  const { host, ship } = await team(
    ONE_SIGNER.replace(/.*pattern: pos.*\n/, (line) => line + line.replace("pos", "menu")),
  );
  const prices = (key: string) => (clone: Clone) =>
    clone.write(
      "bundles/pos/manifests/prices.yaml",
      `{ apiVersion: v1, kind: ConfigMap, metadata: { name: prices, namespace: shop }, data: { ${key}: a } }`,
    );
  await ship((clone) => {
    const env = "$&\n          env: [{ name: TAX, valueFrom: { configMapKeyRef: { name: prices, key: tax } } }]";
    const till =
      clone
        .read(TILL)
        .split("---\n")
        .find((each) => each.includes("Deployment")) ?? "";
    clone.write("bundles/menu/manifests/menu.yaml", till.replace(/image: .*/, env).replace("name: till", "name: menu"));
    clone.write("bundles/menu/bundle.yaml", SOURCE_YAML.replace("name: pos", "name: menu"));
    clone.write("rollouts/menu.yaml", rolloutYaml("menu"));
    clone.edit("sites/s-2.yaml", "[pos]", "[pos, menu]");
    prices("tax")(clone);
  });
  const loss = /^error: policy: .*shop\/menu needs the key tax of ConfigMap shop\/prices/m;
  const branch = host.open((clone) => {
    splitRollout(clone, "staging");
    for (const file of [ROLLOUT, "rollouts/staging.yaml"]) clone.edit(file, "1.4.2", "1.4.3");
    prices("vat")(clone);
  });
  const { text } = await host.check(branch);
  expect(text).toMatch(loss);
  host.merge(branch);
  const accept = `accept: [${harmsIn(text).join(", ")}]\n`;
  await ship((clone) => clone.edit(SOURCE, /$/, accept));
  await ship((clone) => clone.edit(SOURCE, accept, ""));
  expect((await host.check(host.open((clone) => clone.edit(ROLLOUT, "1.4.3", "1.4.4")))).text).toMatch(loss);
});

test("a release prints a long addition as one line with its command, and then its warnings, before it commits", async () => {
  const { host, key } = await team();
  const laptop = host.job();
  marked("ssa", "merge")(laptop);
  const keys = Array.from({ length: 500 }, (_, at) => `key${at}: text`);
  laptop.edit(TILL, '"yes" }', `"yes", menu: "${keys.join("\\n")}" }`);
  const lines = (await laptop.skerry("release", "pos", ...key("ada"))).text.split("\n");
  const committed = lines.findIndex((line) => line.startsWith("committed "));
  expect([lines.length < 50, lines[committed - 1]]).toEqual([true, expect.stringMatching(/^warning: /)]);
  const [, command = ""] = /\+ \(\d+ lines, which `skerry (.*)` shows\)/.exec(lines.join("\n")) ?? [];
  expect((await laptop.skerry(...command.split(" "))).text).toContain("key499");
});

test("the commands for a new application work where the site records list each bundle", async () => {
  const { host, ship, key, fleet } = await team();
  const branch = host.open((clone) => {
    clone.write("bundles/menu/bundle.yaml", SOURCE_YAML.replace("name: pos", "name: menu"));
    clone.write(
      "bundles/menu/manifests/menu.yaml",
      "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: menu, namespace: shop }\n",
    );
    clone.write("rollouts/menu.yaml", rolloutYaml("menu"));
  });
  const laptop = host.clone();
  laptop.git("switch", branch);
  for (const command of (await host.check(branch)).text.match(/(?<=`skerry )[^`]*--no-publish/g) ?? []) {
    const { code, text } = await laptop.skerry(...command.replace("NAME", branch).split(" "), ...key("ada"));
    expect(code, text).toBe(0);
  }
  expect(await host.check(branch)).toMatchObject({ code: 0, text: expect.stringContaining("menu: 3 sites") });
  await ship(branch);
  expect(fleet.newest("menu").version).toBe("1.4.2");
});
