import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { chartYaml } from "../build/chart-fleet.ts";
import { NESTED_ALIASES } from "../build/nested-aliases.ts";
import { FILES_OF_CASES, FLUX_CASES } from "./flux-cases.ts";
import {
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  OWN_SOURCE,
  object,
  oldFleet,
  useImportTools,
  workload,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const TILL = { "cluster/till.yaml": kustomization("till", "till"), "till/all.yaml": object("ConfigMap", "till") };

function verdict(name: string, notCompared?: string): string {
  return notCompared === undefined
    ? `${name}: 1 object, the same as with Flux. No Pod restarts.`
    : `${name}: 1 object, not fully compared with Flux. The dry run shows whether Pods restart.\n    Not compared: ${notCompared}.`;
}

test("writes what Flux applies, or names what it has not compared @long", async () => {
  const { ada, follow, atSite } = await oldFleet(FILES_OF_CASES);
  const output = await ada.ok(IMPORT);
  await follow(output);
  for (const [name, { data, imported = data, notCompared }] of Object.entries(FLUX_CASES)) {
    expect(output).toContain(verdict(name, notCompared));
    expect(
      Object.values(await atSite(name)).map((each) => each["data"]),
      name,
    ).toEqual([imported]);
  }
});

test("imports without `flux`, but calls nothing the same", async () => {
  const { ada } = await oldFleet(TILL);
  const path = process.env["PATH"] ?? "";
  vi.stubEnv(
    "PATH",
    path
      .split(delimiter)
      .filter((folder) => !existsSync(join(folder, "flux")))
      .join(delimiter),
  );
  onTestFinished(() => void vi.stubEnv("PATH", path));
  const output = await ada.ok(IMPORT);
  expect(output).toContain(verdict("till", "what `flux build` renders"));
  expect(output).toContain("there is no `flux`");
});

test("imports what `flux build` refuses, and quotes the reason", async () => {
  const settings = "postBuild: { substitute: { no-name: a } }";
  const { ada } = await oldFleet({ ...TILL, "cluster/till.yaml": kustomization("till", "till", settings) });
  const output = await ada.ok(IMPORT);
  expect(output).toContain(verdict("till", "what `flux build` renders"));
  expect(output).toMatch(/flux build failed .*no-name/);
});

test("a source that a parent lacks also counts for the Kustomizations that it installs", async () => {
  const settings = "postBuild: { substituteFrom: [{ kind: ConfigMap, name: store, optional: true }] }";
  const { ada } = await oldFleet({ ...TILL, "cluster/first.yaml": kustomization("flux-system", "cluster", settings) });
  expect(await ada.ok(IMPORT)).toContain(verdict("till", "the ConfigMap flux-system/store"));
});

test("an encrypted Secret is the same only for somebody who has the key", async () => {
  const { ada, withoutKey, sh } = await oldFleet({
    ...TILL,
    "till/all.yaml": object("Secret", "a", "stringData: { pin: Winter26 }"),
  });
  sh(`${ENCRYPT_SECRET} till/all.yaml`);
  expect(await ada.ok(IMPORT)).toContain(verdict("till"));
  expect(await withoutKey.ok(IMPORT)).toContain(verdict("till", "encrypted values"));
});

test("a number that `secret set` would refuse stops only its application @long", async () => {
  const { ada, follow, secretsAtSite, sh } = await oldFleet({
    ...TILL,
    "cluster/door.yaml": kustomization("door", "door"),
    "door/all.yaml": object("Secret", "door", "stringData: { pin: 0123 }"),
    "till/all.yaml": object("Secret", "till", 'stringData: { pin: "0123" }'),
  });
  sh(`for name in door till; do ${ENCRYPT_SECRET} $name/all.yaml; done`);
  const { code, out } = await ada.run(IMPORT);
  expect([code, out]).toEqual([
    1,
    expect.stringMatching(/Not imported:\n {2}door:\n.*door\/all\.yaml.*0123 becomes 83/),
  ]);
  await follow(out);
  expect(secretsAtSite("till")).toEqual({ TILL_PIN: "0123" });
});

test.each([
  ["values: { a: 1 }", ".Values.a", undefined],
  ["valuesFrom: [{ kind: ConfigMap, name: store, optional: true }]", ".Values.a", "the ConfigMap shop/store"],
  ["commonMetadata: { labels: { a: b } }", ".Values.a", "how Flux applies commonMetadata"],
  ["", ".Release.Revision", "the chart's use of .Release.Revision"],
])("judges a HelmRelease with %j whose chart reads %s", async (settings, value, notCompared) => {
  const { ada } = await oldFleet({
    ...TILL,
    "till/all.yaml": helmRelease("till", `chart: { spec: { chart: chart, ${OWN_SOURCE} } }\n  ${settings}`),
    "chart/Chart.yaml": chartYaml("till"),
    "chart/templates/all.yaml": object("ConfigMap", "till", `data: { a: "{{ ${value} }}" }`),
  });
  expect(await ada.ok(IMPORT)).toContain(verdict("till", notCompared));
});

test("the takeover ignores only a digest that the release will add", async () => {
  const { ada, settings, fleet } = await oldFleet({
    ...TILL,
    "till/all.yaml": workload("pinned") + workload("tagged").replace(/@sha256:\w+/, ""),
  });
  await ada.ok(IMPORT);
  expect(settings("till").drift.ignore).toMatchObject([
    { name: "tagged", paths: ["/spec/template/spec/containers/0/image"], only: "digest" },
  ]);
  expect(fleet.read("rollouts/till.yaml")).toContain("approveTakeover: true");
});

test("a file above the limits stops only the application that needs it", async () => {
  const { ada, sh } = await oldFleet({
    ...TILL,
    "cluster/others.yaml": kustomization("nested", "nested") + kustomization("large", "large"),
    "nested/all.yaml": NESTED_ALIASES,
    "large/all.yaml": "",
  });
  sh("truncate -s 600M dump.json large/all.yaml");
  const { code, out } = await ada.run(IMPORT);
  expect([code, out]).toEqual([1, expect.stringContaining(verdict("till"))]);
  expect(out).toContain("nested/all.yaml:5: the aliases of this file expand to more than");
  expect(out).toContain("large/all.yaml: the file has 629145600 bytes");
});
