import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { bundleYaml, chartYaml, configMap, useBuildTools } from "../build/chart-fleet.ts";
import { ONE_SIGNER } from "../release/release-fleet.ts";
import { rolloutYaml, SOURCE, team } from "./team.ts";

useBuildTools();

const SHARING = ONE_SIGNER.replace("pattern: pos", 'pattern: "pos*"');
const NAMES = ["pos-a", "pos-b", "pos-chart"];
const kustomization = (prefix: string) => `namespace: shop
namePrefix: ${prefix}-
resources: [../../common/base]
components: [../../common/labels]
configMapGenerator: [{ name: values, files: [text=../../common/values.yaml] }]
`;
const FILES = {
  "common/base/kustomization.yaml": "resources: [../deeper/menu.yaml]\n",
  "common/deeper/menu.yaml": configMap("dish: soup", "menu"),
  "common/labels/kustomization.yaml":
    "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\ncommonAnnotations: { team: red }\n",
  "common/values.yaml": "text: hello\n",
  "common/prod.yaml": "text: welcome\n",
  "bundles/pos-a/kustomization.yaml": kustomization("a"),
  "bundles/pos-b/kustomization.yaml": kustomization("b"),
  "bundles/pos-chart/chart/Chart.yaml": chartYaml("sign"),
  "bundles/pos-chart/chart/templates/sign.yaml": configMap("text: {{ .Values.text }}", "sign"),
};
const CHART = bundleYaml(
  "helm: chart, namespace: shop, values: ../../common/values.yaml",
  "overlays: [{ sites: { env: prod }, values: ../../common/prod.yaml }]",
);

function addBundles(clone: Clone): void {
  for (const [file, text] of Object.entries(FILES)) clone.write(file, text);
  for (const name of NAMES) {
    clone.write(
      `bundles/${name}/bundle.yaml`,
      (name === "pos-chart" ? CHART : bundleYaml("kustomize: .")).replace("pos", name),
    );
    clone.write(`rollouts/${name}.yaml`, rolloutYaml(name));
  }
  clone.edit("sites/s-2.yaml", "[pos]", '["*"]');
}

test("a change of shared files is planned, released and rolled back for each bundle that uses them", async () => {
  const { fleet, host, ship, key, versionIn } = await team(SHARING);
  await ship(addBundles);
  const branch = host.open((clone) => [
    clone.edit("common/values.yaml", "hello", "bye"),
    clone.edit("common/labels/kustomization.yaml", "red", "blue"),
  ]);
  const { text } = await host.check(branch);
  expect(text).toMatch(
    /^Plan: 3 changes.*in pos-a.*in pos-b.*blue.*in pos-a.*in pos-b.*bye.*pos-chart 1.4.2 -> .*not reach s-2, .* overlay common\/prod.yaml.*pos-a 1.4.2 -> .*pos-b 1.4.2 -> /s,
  );
  const { commit } = await ship(branch);
  expect(NAMES.map((name) => [versionIn(name), fleet.newest(name).source.commit])).toEqual(
    NAMES.map(() => ["1.4.3", commit]),
  );
  await ship(host.revert(commit));
  expect(NAMES.map((name) => versionIn(name))).toEqual(["1.4.2", "1.4.2", "1.4.2"]);

  // Only `release` commits and signs an edit that is not merged.
  const laptop = host.job();
  laptop.edit("common/deeper/menu.yaml", "soup", "salad");
  const refs = fleet.refs();
  await laptop.skerry("apply", ...key("ada"));
  expect(fleet.refs()).toBe(refs);
  expect((await laptop.skerry("bundle", "build", "bundles/pos-a")).text).toContain("uncommitted changes");
  expect(await laptop.skerry("release", "pos-a", ...key("ada"))).toMatchObject({ code: 0 });
  expect(host.origin.git("grep", "-l", "salad", "main", "bundles/pos-a").split("\n")).toHaveLength(2);
});

test.each([
  ["a wrong indentation", "resources:\n  - ../deeper/menu.yaml\n - other.yaml\n"],
  ["a remote resource", "resources: [../deeper/menu.yaml, https://example.com/base]\n"],
])("%s in a shared kustomization fails its check, and each job after its merge", async (_fault, text) => {
  const { host, ship, apply } = await team(SHARING);
  await ship(addBundles);
  const failed = { code: 1, text: expect.stringContaining("common/base/kustomization.yaml") };
  const branch = host.open((clone) => clone.write("common/base/kustomization.yaml", text));
  expect(await host.check(branch)).toMatchObject(failed);
  host.merge(branch);
  host.merge(host.open((clone) => clone.edit("common/deeper/menu.yaml", "soup", "salad")));
  expect(await apply("ada", 1)).toEqual(failed.text);
});

test("a hotfix keeps the shared files of the version that it replaces, and can be reverted", async () => {
  const { host, ship, apply, versionIn } = await team(SHARING);
  const dish = (name: string) => (clone: Clone) => clone.edit("common/deeper/menu.yaml", /dish: \w+/, `dish: ${name}`);
  const hotfix = (version: string) => (clone: Clone) => {
    cpSync(join(clone.folder, "bundles/pos-a"), join(clone.folder, "bundles/pos-a-hotfix"), { recursive: true });
    const lines = `${version}-hotfix.1\nfloor: ${versionIn("pos-a")}$1[pos-a]`;
    clone.edit("bundles/pos-a-hotfix/bundle.yaml", /1.4.2(.*)\[staging]/s, lines);
    clone.edit("bundles/pos-a-hotfix/kustomization.yaml", /$/, "commonAnnotations: { fix: first }\n");
  };
  const inProduction = async (): Promise<string> =>
    (await host.clone().skerry("bundle", "render", `pos-a@${versionIn("pos-a")}`, "--labels", "env=prod")).text;
  await ship(addBundles);
  await ship((clone) => {
    clone.edit("sites/s-1.yaml", "[pos]", "[pos, pos-a]");
    clone.write("rollouts/staging.yaml", rolloutYaml("pos-a", "env: staging"));
    clone.write("rollouts/pos-a.yaml", rolloutYaml("pos-a", "env: prod"));
    clone.edit("bundles/pos-a/bundle.yaml", /$/, "\nrollouts: [staging]\n");
  });
  const base = host.origin.git("log", "-1", "--format=%H", "main", "--", "common").slice(0, 9);
  expect((await ship(dish("salad"))).text).toContain("not at s-2, because rollouts/pos-a.yaml keeps 1.4.2 until");
  const withoutFix = host.open((clone) => {
    hotfix("1.4.3")(clone);
    clone.write("bundles/pos-a-hotfix/kustomization.yaml", kustomization("a"));
    dish("fixed")(clone);
  });
  const { text } = await host.check(withoutFix);
  expect(text).toContain("warning: the hotfix 1.4.3-hotfix.1 changes nothing since 1.4.2");
  expect(text).toMatch(/warning: the change of common\/deeper\/menu.yaml does not reach s-2, because .*-hotfix/);
  expect(text).toContain(`pos-a-hotfix reads the shared files as they were in the commit ${base}`);
  const first = await ship(hotfix("1.4.3"));
  expect(first.text).not.toContain("changes nothing");
  expect((await ship(dish("stew"))).text).toMatch(/not at s-2, because .* from the hotfix bundles\/pos-a-hotfix/);
  expect([versionIn("staging"), versionIn("pos-a")]).toEqual(["1.4.4", "1.4.3-hotfix.1"]);
  const second = await ship((clone) => clone.edit("bundles/pos-a-hotfix/kustomization.yaml", "first", "second"));
  expect(await inProduction()).toMatch(/soup.*second|second.*soup/s);
  for (const { commit } of [second, first]) await ship(host.revert(commit));
  expect([versionIn("pos-a"), await apply()]).toEqual(["1.4.2", expect.stringContaining("nothing to apply")]);

  // A later hotfix in a folder of the same name begins from the promoted version.
  await ship((clone) => clone.edit("rollouts/pos-a.yaml", "1.4.2", "1.4.4"));
  await ship(dish("cake"));
  await ship(hotfix("1.4.5"));
  expect(await inProduction()).toMatch(/stew.*first|first.*stew/s);
});

test("the plan warns of a change in a base that a bundle's kustomization or values override", async () => {
  const { host, ship } = await team(SHARING);
  await ship((clone) => {
    addBundles(clone);
    const patch = JSON.stringify(configMap("dish: fish", "menu"));
    clone.edit("bundles/pos-b/kustomization.yaml", /$/, `patches: [{ patch: ${patch} }]\n`);
    clone.write("bundles/pos-chart/own.yaml", "text: own\n");
    clone.write(
      "bundles/pos-chart/bundle.yaml",
      bundleYaml("helm: chart, namespace: shop, values: [../../common/prod.yaml, own.yaml]").replace(
        "pos",
        "pos-chart",
      ),
    );
  });
  const warningsOf = async (file: string, from: string | RegExp, to: string) =>
    (await host.check(host.open((clone) => clone.edit(file, from, to)))).text.match(/^warning: .*/gm);
  expect(await warningsOf("common/deeper/menu.yaml", "soup", "salad")).toEqual([
    expect.stringMatching(/\/data\/dish in common\/deeper\/menu.yaml does not reach s-2, .* of bundles\/pos-b /),
  ]);
  expect(await warningsOf("common/prod.yaml", "welcome", "bye")).toEqual([
    expect.stringMatching(/\/text in common\/prod.yaml does not reach s-2, .* of bundles\/pos-chart /),
  ]);
  expect(await warningsOf("common/deeper/menu.yaml", /^/, "# A comment changes nothing.\n")).toBeNull();
});

test("a values file outside the repository is refused", async () => {
  const { host } = await team();
  const { code, text } = await host.check(
    host.open((clone) => [
      clone.write("bundles/pos/chart/Chart.yaml", chartYaml("sign")),
      clone.write(SOURCE, bundleYaml("helm: chart, namespace: shop, values: ../../../site.yaml")),
    ]),
  );
  expect([code, text]).toEqual([1, expect.stringContaining("there is no ../site.yaml in the commit")]);
});
