import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { seeded } from "../../support/clock.ts";
import { bundleYaml, chartYaml, configMap, deployment, useBuildTools } from "../build/chart-fleet.ts";
import { ADA, addSites, releaseFleet } from "../release/release-fleet.ts";
import { rolloutYaml, teamOf } from "./team.ts";

useBuildTools();

/** Returns a number from 0 to 3 for each setting. Each number gives some site other content. */
type Settings = (name: string) => number;

const SITES = [1, 2, 3, 4, 5, 6, 7, 8].map((index) => `s-${index}`);
const LONG = "x".repeat(300);

function writeKustomization(clone: Clone, of: Settings): void {
  const one = (name: string, ...choices: string[]): string => choices[of(name)] ?? "";
  const env = [...one("order of a list", "AB", "BA", "NAB", "ANB")].map((name) => `{ name: ${name}, value: "$(A)" }`);
  const added = of("new object") === 0 ? "" : `---\n${configMap(`a: ${LONG}${of("new object")}`, "new")}`;
  const files = {
    "bundles/pos/bundle.yaml": `kind: BundleSource/v1
name: pos
version: 1.4.2
content: { kustomize: . }
scope: [{ sites: {} }]
rollouts: [pos]
variables: { MODE: { default: m, settable: hub, pattern: "^[a-z0-9]+$" }, TEXT: { default: a }, TOWN: { label: town, default: a }, TAX: { default: t${of("default")} } }
overlays: [{ sites: { id: s-${1 + of("sites of an overlay")} }, patch: patch.yaml }]
${one("setting", "", "health: { holdFor: 1m }", "restartOnChange: false", "drift: { mode: report }")}
`,
    "bundles/pos/kustomization.yaml": `namespace: shop
resources: [till.yaml, ../../common]
configMapGenerator: [{ name: generated, literals: [VAT=${of("generator")}], files: [till.conf] }]
`,
    "bundles/pos/till.conf": `${LONG}\ngateway = ${of("line")}\nlast${one("white space", "\n", " \n", "\t\n", "")}`,
    "bundles/pos/till.yaml":
      deployment("till", "", "registry.example.com/till:1").replace("name: a,", `name: a, env: [${env}],`) + added,
    "bundles/pos/lock.yaml": `kind: BundleLock/v1\nimages: { "registry.example.com/till:1": "sha256:${"a".repeat(63)}${of("digest")}" }\n`,
    "bundles/pos/patch.yaml": configMap(`b: p${of("patch")}`, "common, namespace: shop"),
    "common/kustomization.yaml": "resources: [common.yaml]\n",
    "common/common.yaml": configMap(`a: ${LONG}${of("shared file")} \${MODE} \${TEXT} \${TOWN} \${TAX}`, "common"),
    "rollouts/pos.yaml": rolloutYaml(
      "pos",
      `matchExpressions: [{ key: id, operator: NotIn, values: [s-${2 + of("sites of a rollout")}] }]`,
      `values: { MODE: v${of("value of a rollout")} }\n`,
    ),
  };
  for (const [file, text] of Object.entries(files)) clone.write(file, text);
  if (of("new rollout") > 0)
    clone.write("rollouts/new.yaml", rolloutYaml("pos", "id: s-8", `values: { MODE: n${of("new rollout")} }\n`));
  for (const [index, site] of SITES.entries()) {
    // The relabelled sites differ only in one that a short list would not name.
    const hasTown = of("labels") > 0 && (index < 5 || index === 4 + of("labels"));
    const draft = clone.read(`sites/${site}.yaml`).replace(/^(?:labels|values): .*\n/gm, "");
    const text = `${LONG.slice(90)}${index === 0 ? of("value of a site") : ""}`;
    clone.write(
      `sites/${site}.yaml`,
      `${draft}labels: { id: ${site}, town: ${hasTown ? "b" : "a"} }\nvalues: { pos: { TEXT: ${text} } }\n`,
    );
  }
}

function writeChart(clone: Clone, of: Settings): void {
  const data =
    "{{ .Chart.AppVersion }} {{ .Release.Name }} {{ .Values.a }} {{ .Values.b }} {{ .Values.c }} {{ .Values.d }}";
  const files = {
    "bundles/pos/bundle.yaml": bundleYaml(
      `helm: chart, namespace: shop, releaseName: r${of("release name")}, values: [values.yaml, ../../common.yaml]`,
      `overlays: [{ sites: { id: s-${1 + of("sites of a values file")} }, values: some.yaml }]\nplainSecrets: [db]`,
    ),
    "bundles/pos/chart/Chart.yaml": `${chartYaml("till")}appVersion: v${of("Chart.yaml")}\n`,
    "bundles/pos/chart/values.yaml": `a: a${of("values of a chart")}\nd: none\n`,
    "bundles/pos/chart/templates/till.yaml": configMap(`text: ${LONG} ${data} ${of("template")}`, "till"),
    "bundles/pos/chart/templates/db.yaml": `apiVersion: v1\nkind: Secret\nmetadata: { name: db }\nstringData: { k${of("key of a Secret")}: x }\n`,
    "bundles/pos/values.yaml": `b: b${of("values file")}\n`,
    "common.yaml": `c: c${of("shared values file")}\n`,
    "bundles/pos/some.yaml": `d: d${of("values for some sites")}\n`,
    "rollouts/pos.yaml": rolloutYaml("pos"),
  };
  for (const [file, text] of Object.entries(files)) clone.write(file, text);
  for (const [index, site] of SITES.entries()) {
    const isLeftOut = of("bundles of a site") > 0 && index === 4 + of("bundles of a site");
    const file = `sites/${site}.yaml`;
    clone.write(file, clone.read(file).replace(/^bundles: .*/m, `bundles: [${isLeftOut ? "menu" : "pos"}]`));
  }
}

test.each([
  ["kustomize", writeKustomization],
  ["Helm", writeChart],
])(
  "with %s, two pull requests that give a site different content never have the same plan",
  {
    timeout: 900_000,
  },
  async (_tool, writeFleet) => {
    const fleet = await releaseFleet();
    await addSites(fleet, Object.fromEntries(SITES.map((site) => [site, `id: ${site}`])));
    await fleet.ok("apply", ...ADA);
    const { host, ship } = teamOf(fleet);
    const names = new Set<string>();
    await ship((clone) => writeFleet(clone, (name) => (names.add(name), 0)));
    const clone = host.clone();
    const random = seeded(Number(process.env["SKERRY_SEED"] ?? 1));
    const edit = (): number => 1 + Math.floor(random() * 3);
    for (const name of names) {
      // Both pull requests have the same random edits, among which the one difference could hide.
      const common = new Map([...names].map((each) => [each, random() < 0.3 ? edit() : 0]));
      const first = edit();
      const plans: string[] = [];
      for (const choice of [first, (first % 3) + 1]) {
        clone.git("clean", "--force", "--quiet");
        writeFleet(clone, (each) => (each === name ? choice : (common.get(each) ?? 0)));
        const { code, text } = await clone.skerry("plan", "--base", "origin/main");
        expect(code, text).toBe(0);
        // A new hash in a name shows a reviewer nothing.
        plans.push(text.replaceAll(/generated-\w+| +$/gm, ""));
      }
      expect(plans[0], name).not.toBe(plans[1]);
    }
  },
);
