import { expect, it } from "vitest";
import { checkMarksOfOtherTools, overwrittenObjects } from "../../../cli/build/checks/other-tools.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { formatError } from "../../../shared/errors.ts";
import { fleetFixture } from "../fleet-fixture.ts";

const marked = (...marks: string[]) =>
  marks
    .map((mark, index) => `metadata: { name: a${index}, namespace: shop, annotations: { ${mark} } }`)
    .map((metadata) => `apiVersion: v1\nkind: ConfigMap\n${metadata}\n`)
    .join("---\n");

function findings(...marks: string[]): string[] {
  const { faults, warnings } = checkMarksOfOtherTools(
    readManifests([{ path: "m.yaml", text: marked(...marks) }]).files,
  );
  return [...faults.map((fault) => formatError(fault)), ...warnings];
}

it.each([
  "helm.sh/hook: pre-delete",
  'helm.sh/hook: "post-delete, pre-rollback"',
  "argocd.argoproj.io/hook: PostDelete",
  "argocd.argoproj.io/hook: SyncFail",
  "argocd.argoproj.io/hook: Skip",
])("refuses %s, which must not run at an installation", (mark) => {
  expect(findings(mark)).toEqual([expect.stringMatching(/^unsupported: the hook .*m\.yaml:1 v1 ConfigMap shop\/a0/)]);
});

it.each([
  ['helm.sh/hook: "pre-install,pre-delete"', "`phases`"],
  ["argocd.argoproj.io/hook: PreSync", "`phases`"],
  ['argocd.argoproj.io/sync-options: "Force=true,Replace=true"', "`recreate`"],
  ["kustomize.toolkit.fluxcd.io/force: Enabled", "`recreate`"],
  ["kustomize.toolkit.fluxcd.io/ssa: Merge", "`drift.ignore`"],
])("warns about %s", (mark, advice) => {
  expect(findings(mark)).toEqual([expect.stringMatching(new RegExp(`^m\\.yaml:1 .* has no effect: .*${advice}`))]);
});

it.each(["ssa: IfNotPresent", "ssa: Ignore", "reconcile: disabled"])("refuses Flux's %s", (mark) => {
  const { files } = readManifests([{ path: "m.yaml", text: marked(`kustomize.toolkit.fluxcd.io/${mark}`) }]);
  expect(overwrittenObjects(files)).toMatchObject([{ kind: "overwritten-object", subject: "ConfigMap/shop/a0" }]);
});

it("warns once for each mark, and not about marks that change nothing", () => {
  const waves = ["0", "-1", "2"].map((wave) => `argocd.argoproj.io/sync-wave: "${wave}"`);
  expect(findings(...waves, "argocd.argoproj.io/sync-options: Prune=false")).toEqual([
    "m.yaml:5 v1 ConfigMap shop/a1: `argocd.argoproj.io/sync-wave: -1` has no effect (also in 1 more): order the objects with `phases`",
  ]);
});

it.each<[string, Parameters<typeof checkMarksOfOtherTools>[1]]>([
  ["argocd.argoproj.io/hook: PreSync", { phases: [{ name: "first", objects: { name: "a0" } }] }],
  ["kustomize.toolkit.fluxcd.io/force: Enabled", { recreate: [{ kind: "ConfigMap" }] }],
  [
    "kustomize.toolkit.fluxcd.io/ssa: Merge",
    { drift: { mode: "correct", ignore: [{ kind: "ConfigMap", paths: ["/data"] }] } },
  ],
])("no longer warns about %s once bundle.yaml follows the advice", (mark, settings) => {
  const { files } = readManifests([{ path: "m.yaml", text: marked(mark) }]);
  expect(checkMarksOfOtherTools(files, settings)).toEqual({ faults: [], warnings: [] });
});

it("a check of plain manifests names all such marks at once", async ({ onTestFinished }) => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  const hooks = ["argocd.argoproj.io/hook: PostDelete", "helm.sh/hook: pre-delete", "helm.sh/hook: pre-install"];
  await fleet.write("bundles/pos/manifests/hooks.yaml", marked(...hooks));
  const { code, out, err } = await fleet.skerry("bundle", "check", "bundles/pos");
  expect(code).toBe(1);
  for (const hook of hooks) expect([...out, ...err].join("\n")).toContain(hook.split(" ")[1]);
});
