import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { bundleYaml, chartYaml, configMap, useBuildTools } from "../build/chart-fleet.ts";
import { ONE_SIGNER } from "../release/release-fleet.ts";
import { rolloutYaml, SOURCE, team } from "./team.ts";

useBuildTools();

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
  const { fleet, host, ship, key, versionIn } = await team(ONE_SIGNER.replace("pattern: pos", 'pattern: "pos*"'));
  await ship(addBundles);
  const branch = host.open((clone) => [
    clone.edit("common/values.yaml", "hello", "bye"),
    clone.edit("common/labels/kustomization.yaml", "red", "blue"),
  ]);
  const { text } = await host.check(branch);
  expect(text).toMatch(
    /^Plan: 3 changes.*pos-a 1.4.2 -> .*blue.*bye.*pos-b 1.4.2 -> .*blue.*bye.*pos-chart 1.4.2 -> .*bye/s,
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
