import { symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { BUNDLE_YAML, type FleetFixture, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";

let fleet: FleetFixture;
beforeAll(async () => {
  fleet = await fleetFixture();
});
afterAll(() => fleet.remove());

async function refusal(file: string, content: string): Promise<string> {
  const before = fleet.git("rev-parse", "HEAD").trim();
  await fleet.write(file, content);
  fleet.commit("a mistake");
  const { code, out, err } = await fleet.skerry("bundle", "build", "bundles/pos");
  fleet.git("reset", "--quiet", "--hard", before);
  expect([code, out]).toEqual([1, []]);
  return err.join("\n");
}

const SOURCE = "bundles/pos/bundle.yaml";
const TILL = "bundles/pos/manifests/till.yaml";

describe("bundle.yaml", () => {
  test.each([
    ["an unknown key", "colour: red", "schema: unknown key", `(${SOURCE}:6 /colour)`],
    ["a wrong value", "drift: { mode: fix }", "schema: must be", `(${SOURCE}:6 /drift/mode)`],
    ["broken YAML", "drift: { mode", "malformed: not YAML", `(${SOURCE}:7`],
    ["a value that kubectl reads differently", "remove: no", "malformed: `no` is the boolean false", `(${SOURCE}:6)`],
    ["a misspelt key", "scopes: []", "did you mean scope?", `(${SOURCE}:6 /scopes)`],
    ["a misspelt nested key", "prune: { shore: 30% }", "did you mean share?", `(${SOURCE}:6 /prune/shore)`],
    ["a variable's default", "variables: { A: { default: 1 } }", "schema: ", ":6 /variables/A/default)"],
    [
      "a release name for a patch",
      "overlays: [{ sites: {}, patch: a.yaml, releaseName: a }]",
      "is allowed with `values` only",
      ":6 /overlays/0/releaseName)",
    ],
    ["a missing patch", "overlays: [{ sites: {}, patch: a.yaml }]", "config: there is no", ":6 /over"],
    [
      "a patch outside of the folder",
      "overlays: [{ sites: {}, patch: ../a.yaml }]",
      "schema: must be a path inside",
      ":6 /over",
    ],
    ["missing secrets", "secrets: [secrets/*.sops.yaml]", "config: there is no bundles/pos/sec", ":6 /secrets/0)"],
    [
      "secrets outside of the folder",
      "secrets: [../*.yaml]",
      "schema: must be a path inside the folder",
      ":6 /secrets/0)",
    ],
    [
      "a phase without objects",
      "phases: [{ name: a, objects: { kind: Job } }]",
      "schema: phase a has no objects",
      ":6 /phases/0)",
    ],
    [
      "a phase with the objects of another",
      "phases: [{ name: a, objects: { namespace: shop } }, { name: b, objects: { kind: ConfigMap } }]",
      "schema: phase b has no objects: earlier phases have them already",
      ":6 /phases/1)",
    ],
    [
      "two phases with one name",
      "phases: [{ name: a, objects: { kind: ConfigMap } }, { name: a }]",
      "there is already a phase a",
      ":6 /phases/1)",
    ],
    [
      "an invalid health rule",
      "health: { rules: [{ apiVersion: v1, kind: A, cel: x }] }",
      "schema: ",
      ":6 /health/rules/0/cel)",
    ],
    [
      "a path that is not a JSON pointer",
      "drift: { ignore: [{ paths: [spec.replicas] }] }",
      "must be a JSON pointer",
      ":6 /drift/",
    ],
    [
      "the label of Skerry",
      "drift: { ignore: [{ paths: [/metadata/labels] }] }",
      "covers the label",
      ":6 /drift/ignore/0/paths/0)",
    ],
    ["content in a version that removes the bundle", "remove: true", "schema: must be left out", ":4 /content)"],
    [
      "a bundle that requires itself",
      "requires: [{ bundle: pos, atLeast: 1.0.0 }]",
      "schema: a bundle cannot",
      ":6 /requires",
    ],
    ["an invalid version", "minAgent: newest", "schema: must be a semantic version", ":6 /minAgent)"],
    ["a check with a syntax error", "checks: [{ cel: 'object.', message: b }]", "schema: ", ":6 /checks/0/cel)"],
    ["a failed check", "checks: [{ cel: 'false', message: never }]", "policy: check 0", "till.yaml:1 "],
    ["an unpublished version in from", "from: 1.0.0", "not-found: version 1.0.0", ":6 /from)"],
    ["its own version in from", "from: 1.4.2", "schema: from 1.4.2 is not older", ":6 /from)"],
    ["an unpublished version in floor", "floor: 1.0.0", "not-found: version 1.0.0", ":6 /floor)"],
  ])("%s", async (_, line, words, where) => {
    const error = await refusal(SOURCE, `${BUNDLE_YAML}${line}\n`);
    expect(error).toContain(words);
    expect(error).toContain(where);
  });

  test.each([
    ["no content", "content: {}", "schema: must be one of", ":4"],
    [
      "two contents",
      "content: { manifests: a, kustomize: b }",
      "schema: must have manifests or kustomize, not both",
      ":4",
    ],
    ["a chart without namespace", "content: { helm: chart }", "schema: needs `namespace`", ":4 /content/helm)"],
    [
      "values without a chart",
      "content: { manifests: a, values: b.yaml }",
      "schema: is allowed with helm",
      ":4 /content/values)",
    ],
    [
      "a chart on another machine",
      "content: { helm: 'oci://example.com/a', namespace: shop }",
      "schema: must be a path",
      ":4",
    ],
    ["a folder outside of the bundle", "content: { manifests: ../other }", "schema: must be a path inside", ":4"],
    [
      "a namespace beside a list of charts",
      "content: { namespace: shop, charts: [{ helm: a, namespace: shop, releaseName: a }] }",
      "must stand in an entry of `charts`",
      ":4 /content/namespace)",
    ],
    ["a missing folder", "content: { manifests: none }", "config: there is no bundles/pos/none", ":4"],
  ])("%s", async (_, content, words, where) => {
    const error = await refusal(SOURCE, BUNDLE_YAML.replace(/content: .*/, content));
    expect(error).toContain(words);
    expect(error).toContain(`${SOURCE}${where}`);
  });

  test("empty lists and default values are accepted", async () => {
    const defaults =
      "remove: false\nplainSecrets: []\nchecks: []\nprune: { share: 30%, allow: [] }\ndrift: { mode: correct }\n";
    await fleet.write(SOURCE, `${BUNDLE_YAML}${defaults}floor: this\nepoch: 3\n`);
    fleet.commit("defaults");
    const { code, out } = await fleet.skerry("bundle", "build", "bundles/pos");
    fleet.git("reset", "--quiet", "--hard", "HEAD^");
    expect([code, out[0]]).toEqual([0, expect.stringContaining("pos@1.4.2 3.1 ")]);
  });

  test("a patch file with only comments gives a warning", async () => {
    await fleet.write("bundles/pos/north.yaml", "# replicas: 3\n");
    await fleet.write(SOURCE, `${BUNDLE_YAML}overlays: [{ sites: { region: north }, patch: north.yaml }]\n`);
    fleet.commit("an empty patch");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({
      code: 0,
      err: [
        expect.stringMatching(
          /^warning: .*bundle\.yaml:6 \/overlays\/0\/patch: bundles\/pos\/north\.yaml has no patch/,
        ),
      ],
    });
    fleet.git("reset", "--quiet", "--hard", "HEAD^");
  });

  test("a syntax error in a patch gets no advice about the patch's target", async () => {
    await fleet.write("bundles/pos/north.yaml", "spec: [\n");
    const error = await refusal(SOURCE, `${BUNDLE_YAML}overlays: [{ sites: {}, patch: north.yaml }]\n`);
    expect(error).toMatch(/^malformed: not YAML.*north\.yaml:2/);
    expect(error).not.toContain("must name the object");
  });

  test("the format of a variable is checked with its default, but not with a guessed value", async () => {
    const till = TILL_YAML.replace("- name: till", "- name: till\n          imagePullPolicy: ${POLICY}");
    const source = (keys: string) => `${BUNDLE_YAML}variables: { POLICY: { ${keys} } }\n`;
    await fleet.write(TILL, till);
    expect(await refusal(SOURCE, source("default: often"))).toContain('not "often"');
    await fleet.write(TILL, till);
    await fleet.write(SOURCE, source("type: string"));
    fleet.commit("no default");
    const result = await fleet.skerry("bundle", "build", "bundles/pos");
    fleet.git("reset", "--quiet", "--hard", "HEAD^");
    expect(result).toMatchObject({ code: 0, err: [] });
  });

  test("a name without a delegation", async () => {
    const error = await refusal(SOURCE, BUNDLE_YAML.replace("name: pos", "name: other"));
    expect(error).toContain("undelegated:");
    expect(error).toContain(`${SOURCE}:2 /name`);
  });
});

describe("manifests", () => {
  const object = (text: string) => `${TILL_YAML}---\n${text}`;
  test.each([
    [
      "a plain Secret",
      object("apiVersion: v1\nkind: Secret\nmetadata: { name: a, namespace: shop }\ndata: { a: YQ== }\n"),
      "unsupported: the Secret is not encrypted",
      ":21 v1 Secret shop/a)",
    ],
    [
      "a list in a list",
      object("apiVersion: v1\nkind: List\nitems:\n  - items: []\n"),
      "unsupported: a list inside",
      ":24)",
    ],
    ["no object", object("just: text\n"), "malformed: not a Kubernetes object", ":21)"],
    [
      "a namespace not allowed",
      TILL_YAML.replace("namespace: shop", "namespace: bank"),
      "privilege:",
      ":1 apps/v1 Deployment bank/till)",
    ],
    [
      "a privileged pod",
      TILL_YAML.replace("    spec:\n", "    spec:\n      hostNetwork: true\n"),
      "privilege:",
      ":12 apps/v1 Deployment shop/till /spec/template/spec/hostNetwork)",
    ],
    [
      "an object twice",
      object("apiVersion: v1\nkind: ConfigMap\nmetadata: { name: till, namespace: shop }\n"),
      "schema: this is the same object as bundles/pos/manifests/till.yaml:16",
      ":21 v1 ConfigMap shop/till)",
    ],
    [
      "a variable in a name",
      TILL_YAML.replace("name: till, namespace", '"name": "till-${NAME}", namespace'),
      "variable: apiVersion, kind, name and namespace cannot hold variables",
      ":18 v1 ConfigMap shop/till-${NAME} /metadata/name)",
    ],
    [
      "a key twice",
      TILL_YAML.replace("replicas: 2", "replicas: 2\n  replicas: 3"),
      'malformed: duplicate key "replicas"',
      ":8)",
    ],
  ])("%s", async (_, text, words, where) => {
    const error = await refusal(TILL, text);
    expect(error).toContain(words);
    expect(error).toContain(`${TILL}${where}`);
  });

  test("a folder without any object", async () => {
    expect(await refusal(TILL, "# Nothing is left.\n")).toContain("bundles/pos/manifests has no Kubernetes object");
  });

  test("a committed folder that a sparse checkout leaves out is no error", async () => {
    fleet.git("update-index", "--refresh");
    fleet.git("sparse-checkout", "set", "root", "bundles/pos/other");
    const result = await fleet.skerry("bundle", "build", "bundles/pos");
    fleet.git("sparse-checkout", "disable");
    expect(result).toMatchObject({ code: 0, err: [] });
  });

  test("a missing namespace", async () => {
    const error = await refusal(TILL, object("apiVersion: v1\nkind: Service\nmetadata: { name: web }\n"));
    expect(error).toBe(
      "privilege: delegation pos only allows a Service in a namespace, and this one has none " +
        `(${TILL}:21 v1 Service web); write metadata.namespace`,
    );
  });

  test("every image without a digest is named", async () => {
    const more = "        - { name: b, image: busybox }\n---\napiVersion: v1\n";
    const loose = TILL_YAML.replace(/@sha256:[0-9a-f]+/, "").replace("---\napiVersion: v1\n", more);
    const error = await refusal(TILL, loose);
    expect(error).toMatch(/^image: .*till:1\.4\.2 .*till\.yaml:14 .*\nimage: .*busybox .*till\.yaml:15 /);
  });

  test("a symbolic link", async () => {
    await symlink("till.yaml", join(fleet.folder, "bundles/pos/manifests/link.yaml"));
    const error = await refusal("bundles/pos/manifests/README.md", "# Tills\n");
    expect(error).toBe(
      "unsupported: symbolic links are not supported (bundles/pos/manifests/link.yaml); " +
        "replace the link by the manifest, or move it out of the folder",
    );
  });
});
