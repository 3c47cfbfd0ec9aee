import { readFileSync, rmSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { prebuiltFolder } from "../../k8s/prebuilt.ts";
import { blockOf } from "../../support/page-blocks.ts";
import { BUNDLE_YAML, ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { operator, SET, secretFleet } from "../secrets/secret-fleet.ts";
import { ADA, addSites, BOB, ONE_SIGNER, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const PATH = [
  prebuiltFolder("conftest", process.env),
  prebuiltFolder("kyverno-cli", process.env),
  process.env["PATH"],
].join(delimiter);
const CHECK = ["bundle", "check", "bundles/pos"];
const example = (start: string) => blockOf("bundles/policies.md", start);
const referenceExample = (start: string) => blockOf("reference/policy-rules.md", start);
const REGO = example("# policies/replicas.rego");
const STRICT = { "skerry-policies.yaml": example("# skerry-policies.yaml") };
const PASSES = "passes the policies";
const NORTH = {
  "bundles/pos/bundle.yaml": `${BUNDLE_YAML}overlays: [{ sites: { region: north }, patch: north.yaml }]\n`,
  "bundles/pos/north.yaml":
    "apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: till, namespace: shop }\nspec: { replicas: 5 }\n",
};

beforeEach(async ({ skip }) => {
  for (const tool of ["conftest", "kyverno"])
    if ((await findTool([tool], PATH)) === null) skip(`${tool} is not on the PATH`);
});

/** Writes the files, and returns a person who has the tools. */
async function withFiles(fleet: ReleaseFleet, files: Record<string, string | object>) {
  for (const [file, content] of Object.entries(files))
    await fleet.write(file, typeof content === "string" ? content : JSON.stringify(content));
  return operator(fleet, "ada", { PATH });
}

/** Returns the names of the rules that failed, as errors or as warnings. */
function failed(output: string, kind: "policy" | "warning"): string[] {
  return [...output.matchAll(new RegExp(`^${kind}: .*?the rule (\\S+) of`, "gm"))]
    .map(([, rule = ""]) => rule)
    .toSorted();
}

test("a policy judges the Job of an action", async () => {
  const action = (file: string) => blockOf("operate/actions.md", `# bundles/pos/${file}`);
  const ada = await withFiles(await releaseFleet(ROOT_YAML), {
    "policies/jobs.rego": 'package shops\n\ndeny_long contains "too long" if input.spec.activeDeadlineSeconds > 60\n',
    "bundles/pos/bundle.yaml": action("bundle.yaml"),
    "bundles/pos/actions/printer-test.yaml": action("actions/").replace(":1.5.0", `@sha256:${"b2".repeat(32)}`),
  });
  expect(await ada.refused(CHECK)).toMatch(/shops\.deny_long.*actions\/printer-test\.yaml/s);
});

test("no command signs a version that violates a policy, or that it cannot check", async () => {
  const fleet = await releaseFleet(ROOT_YAML);
  const ada = await withFiles(fleet, { "policies/replicas.rego": REGO });
  expect(await ada.refused(["release", "pos", ...ADA])).toContain("the policies have uncommitted changes");
  fleet.commit("a policy");
  expect(await operator(fleet, "ada").refused(["release", "pos", ...ADA])).toContain("conftest is not on the PATH");
  expect((await ada.run(["release", "pos", ...ADA])).out).toContain("Sign pos 1.4.2");

  await fleet.write("policies/replicas.rego", REGO.replace("> 3", "> 1"));
  fleet.commit("a stricter policy");
  const head = fleet.git("rev-parse", "HEAD");
  for (const command of [
    CHECK,
    ["release", "pos", ...BOB],
    ["bundle", "build", "bundles/pos"],
    ["bundle", "sign", "pos@1.4.2", ...BOB],
  ]) {
    expect(await ada.refused(command)).toContain(
      "policy: the rule shops.deny_replicas of policies/replicas.rego fails",
    );
  }
  expect([fleet.git("status", "--porcelain"), fleet.git("rev-parse", "HEAD")]).toEqual(["", head]);
  rmSync(join(fleet.folder, "policies"), { recursive: true });
  expect(await ada.refused(["release", "pos", ...BOB])).toContain("the policies have uncommitted changes");

  await fleet.write("policies/replicas.rego", REGO);
  fleet.commit("the first policy again");
  expect(await ada.ok(["release", "pos", ...BOB])).toContain("published pos@1.4.2");
  await fleet.write("policies/replicas.rego", REGO.replace("> 3", "> 1"));
  fleet.commit("a pull request with the stricter policy");
  expect(await ada.refused(["release", "--all", "--dry-run"])).toContain("shops.deny_replicas");
  await operator(fleet, "ada").ok(["bundle", "remove", "pos", "--dry-run"]);
});

test("an overlay counts without sites, warns while no site has it, and names the site that has it @long", async () => {
  const fleet = await releaseFleet();
  const ada = await withFiles(fleet, { ...NORTH, "policies/replicas.rego": REGO });
  expect(await ada.refused(CHECK)).toContain("fails for a new site with region=north");
  await addSites(fleet, { "s-1": "ring: lab", "s-2": "ring: out-of-scope, region: north" });
  expect(failed(await ada.ok(CHECK), "warning")).toEqual(["shops.deny_replicas"]);
  await addSites(fleet, { "s-3": "ring: lab, region: north" });
  rmSync(join(fleet.folder, "policies/replicas.rego"));
  await fleet.write("policies/replicas.yaml", example("# policies/replicas.yaml"));
  expect(await ada.refused(CHECK)).toBe(example("policy:").trimEnd());
  expect(await operator(fleet, "ada").refused(CHECK)).toContain("kyverno is not on the PATH");
});

test("rules see the values of records, labels and rollouts, and no secret", async () => {
  const { fleet } = await secretFleet();
  const variables =
    "variables: { WORD: { default: unused, enum: [unused, hub, own], settable: hub }, REGION: { label: region } }";
  const ada = await withFiles(fleet, {
    "bundles/pos/bundle.yaml": `${fleet.read("bundles/pos/bundle.yaml")}${variables}\nsecrets: [other.sops.yaml]\n`,
    "bundles/pos/other.sops.yaml": readFileSync(
      join(import.meta.dirname, "../../golden/sops/one-group.sops.yaml"),
      "utf8",
    ),
    "bundles/pos/manifests/db.yaml": fleet.read("bundles/pos/manifests/db.yaml").replace("name: db", "name: variable"),
    "bundles/pos/manifests/till.yaml": TILL_YAML.replace("yes", "${WORD} ${REGION}"),
    "rollouts/pos.yaml": "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: {}\nvalues: { WORD: hub }\n",
    "sites/s-1.yaml": `${fleet.read("sites/s-1.yaml")}values: { pos: { WORD: own } }\n`,
    "policies/show.rego":
      'package main\nwarn contains input.data.greeting\nwarn_secret contains input.data[_] if input.kind == "Secret"\n',
  });
  await fleet.ok("site", "sign", "sites/s-1.yaml", ...ADA);
  await addSites(fleet, { "s-4": "ring: lab" });
  await ada.ok([...SET, ...ADA], "hunter2");
  const output = await ada.ok(CHECK);
  expect(output.match(/(?<=main\.warn of .* fails for ).*/g)).toEqual([
    "s-1: own south",
    "s-2: hub south",
    "s-3: hub north",
  ]);
  expect(new Set(output.match(/(?<=warn_secret .* s-3: ).{7}/g))).toEqual(new Set(["sealed:"]));
  expect(output).toMatch(/cannot check pos for s-4.*no label region/);
});

test("Rego: data and the old syntax work, and a rule that cannot run is no pass", async () => {
  const fleet = await releaseFleet();
  const ada = await withFiles(fleet, {
    "policies/limits.yaml": "limits: { replicas: 1 }",
    "policies/a_test.rego": "not Rego",
    "policies/b.rego": "package idle\nlimit := 1",
  });
  for (const [rule, words] of [
    [
      'violation[{"msg": "old"}] { input.spec.replicas > data.limits.replicas }',
      /b.rego \(not needed.*a.b.violation of policies\/a.rego.*till.yaml:1 /s,
    ],
    ["deny contains", /rego_parse_error.*policies\/a.rego:2/s],
    ['deny if input.kind == "Deployment"', /always passes the rule deny.*a.rego:2/s],
  ] as const) {
    await fleet.write("policies/a.rego", `package a.b\n${rule}`);
    expect(await ada.refused(CHECK)).toMatch(words);
  }
  symlinkSync("../..", join(fleet.folder, "policies/company"));
  expect(await ada.refused(CHECK)).toContain("symbolic link");
  await fleet.write(".gitignore", "policies\n");
  expect(await ada.refused(CHECK)).toContain("Git ignores this policy");
});

const matching = (kind: string, more = {}) => ({ any: [{ resources: { kinds: [kind], ...more } }] });
/** The bundle has two replicas, so this rule fails. */
const rule = (name: string, validate = {}, more = {}) => ({
  name,
  match: matching("Deployment"),
  validate: { pattern: { spec: { replicas: 1 } }, ...validate },
  ...more,
});
const policy = (name: string, ...rules: object[]) => ({
  apiVersion: "kyverno.io/v1",
  kind: "ClusterPolicy",
  metadata: { name },
  spec: { rules },
});
const celPolicy = (name: string, action: string, group: string, resource: string, expression = "false") => ({
  apiVersion: "policies.kyverno.io/v1",
  kind: "ValidatingPolicy",
  metadata: { name },
  spec: {
    validationActions: [action],
    matchConstraints: {
      resourceRules: [{ apiGroups: [group], apiVersions: ["v1"], operations: ["CREATE"], resources: [resource] }],
    },
    validations: [{ expression }],
  },
});
const OF_PAYMENT = { match: matching("Deployment", { namespaceSelector: { matchLabels: { tier: "payment" } } }) };
const FROM_CLUSTER = rule(
  "context",
  { pattern: { spec: { replicas: "<={{ limits.data.replicas }}" } } },
  { context: [{ name: "limits", configMap: { name: "limits", namespace: "shop" } }] },
);

test("Kyverno: each rule warns or refuses as it says, with exceptions, values and custom kinds", async () => {
  const fleet = await releaseFleet(ONE_SIGNER.replace('"*.apps"', '"*.apps", "*.example.com"'));
  const audit = { failureAction: "Audit" };
  const ada = await withFiles(fleet, {
    "bundles/pos/manifests/scale.yaml":
      "apiVersion: example.com/v1\nkind: Printer\nmetadata: { name: a, namespace: shop }\nspec: {}\n",
    "policies/values.yaml": referenceExample("# policies/values.yaml"),
    "policies/a.yaml": policy(
      "a",
      { name: "repair", match: matching("Deployment"), mutate: { patchStrategicMerge: { spec: { replicas: 1 } } } },
      rule("enforce", { failureAction: "Enforce" }),
      rule("audit", audit),
      rule("excepted"),
      rule("labels", {}, OF_PAYMENT),
      rule("override", { ...audit, failureActionOverrides: [{ action: "Enforce", namespaces: ["sh*"] }] }),
      rule("custom", {}, { match: matching("Printer") }),
      FROM_CLUSTER,
    ),
    "policies/pods/b.yaml": {
      ...policy("b", rule("pod", { ...audit, pattern: { spec: { hostname: "x" } } }, { match: matching("Pod") })),
      kind: "Policy",
      metadata: { name: "b", namespace: "shop" },
    },
    "policies/deny.yaml": celPolicy("deny", "Deny", "apps", "deployments"),
    "policies/warn.yaml": celPolicy("warn", "Warn", "", "pods"),
    "policies/printers.yaml": celPolicy("printers", "Deny", "example.com", "printers"),
    "policies/exception.yaml": {
      apiVersion: "kyverno.io/v2",
      kind: "PolicyException",
      metadata: { name: "till", namespace: "shop" },
      spec: { exceptions: [{ policyName: "a", ruleNames: ["excepted"] }], match: matching("Deployment") },
    },
  });
  const output = await ada.refused(CHECK);
  expect(failed(output, "policy"), output).toEqual(["a/custom", "a/enforce", "a/labels", "a/override", "deny"]);
  expect(failed(output, "warning"), output).toEqual(["a/audit", "shop/b/autogen-pod", "warn"]);
  expect(output).toMatch(/the rule repair is not run.*unsupported: .* on the kind Printer/s);
});

test("Kyverno: each policy that it would skip is named, all at once @long", async () => {
  const fleet = await releaseFleet();
  const ada = await withFiles(fleet, {
    "policies/api.yaml": { ...policy("api", rule("a")), apiVersion: "kyverno.oi/v1" },
    "policies/cel.yaml": celPolicy("cel", "Deny", "apps", "deployments", "1 >>"),
    "policies/cluster.yaml": policy("cluster", FROM_CLUSTER, rule("labels", {}, OF_PAYMENT)),
    "policies/field.yaml": policy("field", rule("a", { patern: {} })),
    "policies/gatekeeper.yaml": { apiVersion: "templates.gatekeeper.sh/v1", kind: "ConstraintTemplate" },
    "policies/syntax.yaml": "a: [",
    "policies/variable.yaml": policy("variable", rule("a", { pattern: { spec: { replicas: "{{ unknown }}" } } })),
  });
  const output = await ada.refused(CHECK);
  for (const file of ["api", "cel", "field", "syntax", "variable"])
    expect(output).toMatch(new RegExp(`^(?!warning).*policies/${file}.yaml:`, "m"));
  expect(failed(output, "policy")).toEqual(["cluster/context"]);
  for (const words of [
    "validate.patern",
    "variable unknown",
    "labels of the namespace shop",
    "gatekeeper.yaml:1: this is not",
  ])
    expect(output).toContain(words);
});

test("Kyverno: rules for other kinds are named, and do not stop a strict release @long", async () => {
  const fleet = await releaseFleet();
  const ada = await withFiles(fleet, {
    ...STRICT,
    "policies/a.yaml": policy("a", rule("a", {}, { match: matching("Ingress") })),
    "policies/b.yaml": celPolicy("b", "Deny", "", "services"),
  });
  fleet.commit("policies");
  const output = await ada.ok(["release", "pos", ...ADA]);
  expect(output).toContain("judged no object of pos: a/a of policies/a.yaml:1, b of policies/b.yaml:1");
  expect(output).not.toContain(PASSES);
});

/** Each finding must be a warning at first, and an error when the fleet asks for strict checks. */
async function expectStrictFindings(files: Record<string, string | object>, findings: readonly string[]) {
  const fleet = await releaseFleet();
  const lenient = await (await withFiles(fleet, files)).ok(CHECK);
  const strict = await (await withFiles(fleet, STRICT)).refused(CHECK);
  for (const finding of findings) {
    expect(lenient).toMatch(new RegExp(`^warning: .*${finding}`, "m"));
    expect(strict).toMatch(new RegExp(`^(?:config|policy): .*${finding}`, "m"));
  }
  expect(strict.match(/^(?:config|policy): .*/gm)).toHaveLength(findings.length);
  expect(lenient).not.toContain(PASSES);
  return strict;
}

test("Rego: a rule that cannot work is never a pass", async () => {
  const rules = `package shops
import data.lib
deny_folder contains "x" if input.spec.replicas > data.limits.replicas
deny_object contains "x" if { room := data.room; input.spec.replicas > room.replicas }
deny_helper contains "x" if lib.is_deploymnt
deny_text = reason if { input.spec.replicas > 1; reason := "x" }
deny_number contains input.spec.replicas
denyCamel contains "x" if input.spec.replicas > 1
denny contains "x" if input.spec.replicas > 1
deny_combined contains "x" if { some i; input[i].contents.spec.replicas > 1 }
deny_request contains "x" if input.request.object.spec.replicas > 1
deny_review contains "x" if lib.reviewed.spec.replicas > 1
deny_plural contains "x" if input.kind == "Deployments"
deny_error contains "x" if to_number(input.metadata.name) > 1
deny_sample contains "x" if { input.spec.replicas > 1; not data.exempt[input.metadata.name] }
warn_only contains "x" if data.missing
`;
  const files = {
    "policies/rules.rego": rules,
    "policies/lib.rego": 'package lib\nis_deployment if input.kind == "Deployment"\nreviewed := input.review.object',
    "policies/data/limits.yaml": { limits: { replicas: 1 } },
    "policies/room.yaml": { apiVersion: "v1", room: { replicas: 1 } },
    "policies/exempt.yaml": { exempt: {} },
    "policies/exempt_test.yaml": { exempt: { till: true } },
    "policies/README.md": "# Rules",
  };
  const output = await expectStrictFindings(files, [
    "deny_folder reads data.limits.replicas.* or read data.data.limits.replicas",
    "deny_object reads data.room,",
    "deny_object reads data.room.replicas",
    "deny_helper reads data.lib.is_deploymnt",
    "deny_text has a result that conftest ignores",
    "deny_number has a result that conftest ignores",
    "denyCamel has a name",
    "denny has a name",
    "deny_combined reads .*--combine",
    "deny_request reads input.request",
    "deny_review reads input.review",
    "deny_plural selects Deployments",
    "cannot be evaluated: to_number",
    "deny_sample of .* fails",
  ]);
  const unused = output
    .match(/^unused: .*/gm)
    ?.join()
    .match(/(?<=policies\/)[\w./]+/g);
  expect(unused?.toSorted()).toEqual(["README.md", "data/limits.yaml", "exempt_test.yaml", "room.yaml"]);
});

test("Rego: a policy for Kubernetes without a rule that conftest runs is never a pass @long", async () => {
  const files = { "policies/a.rego": "package shops\nallow if input.spec.replicas == 1" };
  await expectStrictFindings(files, ["the policy has no rule named deny"]);
});

test("Rego: each rule counts the objects that it applies to, in the folder that the fleet names @long", async () => {
  const fleet = await releaseFleet();
  const ada = await withFiles(fleet, { ...STRICT, "policies/replicas.rego": REGO });
  expect(await ada.ok(CHECK)).toContain(example("shops.deny_replicas of"));
  fleet.commit("policies");
  await fleet.write("skerry-policies.yaml", "folder: .company/rules\nstrict: true\n");
  expect(await ada.refused(CHECK)).toContain("there are no policies in .company/rules/");
  expect(await ada.refused(["release", "pos", ...ADA])).toContain("the policies have uncommitted changes");
  await withFiles(fleet, {
    ".company/rules/shops/limits.yaml": { limits: { replicas: 3 } },
    ".company/rules/lib.rego": 'package lib\nkinds := {"Job", "Deployment"}\nis_workload { kinds[input.kind] }',
    ".company/rules/old.rego": `package main
import data.lib as k8s
deny_all["x"] { not input.metadata.name }
deny_helper[{"msg": "} # data.none"}] {
  k8s.is_workload # input.review {
  not input.spec
}
deny_absent["x"] { input.spec.template.spec.hostNetwork == true }
deny_data["x"] { input.spec.replicas >
  data.shops.limits.replicas }
deny_alias["x"] { kind := input.kind; kind == "Ingress" }
deny_pods["x"] { container := input.spec.containers[_]; not container.resources }
deny_list["x"] { input[i].Cmd == "from" }
deny_lookup["x"] { input.spec.replicas > data.shops.limits[input.metadata.name] }
`,
  });
  const output = await ada.ok(CHECK);
  const counts = [...output.matchAll(/^main\.deny_(\w+) .* judged (\d)/gm)].map(
    ([, name, count]) => `${name} ${count}`,
  );
  expect(counts, output).toEqual(["all 2", "helper 1", "absent 1", "data 1"]);
  expect(/judged no object of pos: .*/.exec(output)?.[0].match(/(?<=deny_)\w+/g)).toEqual([
    "alias",
    "pods",
    "list",
    "lookup",
  ]);
  expect(output).toContain(PASSES);
});

const exceptionFor = (name: string, ...ruleNames: string[]) => ({
  apiVersion: "kyverno.io/v2",
  kind: "PolicyException",
  metadata: { name, namespace: "shop" },
  spec: { exceptions: [{ policyName: name, ruleNames }], match: matching("Deployment") },
});

test("Kyverno: rules see Pods, and neither missing data nor a test's exception is a pass @long", async () => {
  const selector = { matchLabels: { app: "till" } };
  const forPods = (more = {}) => rule("a", { pattern: { spec: { hostname: "x" } } }, { match: matching("Pod", more) });
  const cel = celPolicy("cel", "Deny", "", "pods");
  Object.assign(cel.spec.matchConstraints, { objectSelector: selector });
  const preconditions = { all: [{ key: "{{ limits.data.enforce || 'no' }}", operator: "Equals", value: "yes" }] };
  const owned = { pattern: { metadata: { ownerReferences: [{ kind: "ReplicaSet" }] } } };
  const files = {
    "policies/selector.yaml": policy("selector", forPods({ selector }), { ...forPods(), name: "b", validate: owned }),
    "policies/cel.yaml": cel,
    "policies/context.yaml": referenceExample("# policies/context.yaml").replace("ConfigMap", "Oven"),
    "policies/data.yaml": policy("data", { ...FROM_CLUSTER, preconditions }, rule("labels", {}, OF_PAYMENT)),
    "policies/plural.yaml": policy("plural", rule("a", {}, { match: matching("Deployments") })),
    "policies/nowhere.yaml": { ...policy("nowhere", rule("a")), kind: "Policy" },
    "policies/exempt.yaml": policy("exempt", forPods()),
    "policies/exception.yaml": exceptionFor("exempt", "a", "autogen-a"),
    "policies/tested/policy.yaml": policy("tested", rule("a")),
    "policies/tested/exception.yaml": exceptionFor("tested", "a"),
    "policies/tested/.tests/kyverno-test.yaml": { policies: ["../policy.yaml"], exceptions: ["../exception.yaml"] },
  };
  const output = await expectStrictFindings(files, [
    "selector/a of .* fails",
    "rule cel of .* fails",
    "Oven.*only objects of built-in kinds",
    "data/context reads `limits`",
    "data/labels needs the labels",
    "plural/a selects Deployments",
    "nowhere/a is in a policy without a namespace",
    "tested/a of .* fails",
  ]);
  expect(output).toContain("Deployment shop/till /spec/template/spec/hostname");
  expect(output).toContain("unused: policies/tested/exception.yaml:1 (samples of a test)");
});

test("Kyverno: a ValidatingPolicy reads objects of the cluster from a context file @long", async () => {
  const fleet = await releaseFleet();
  const expression = 'object.spec.replicas <= int(resource.Get("v1", "configmaps", "shop", "limits").data.replicas)';
  const ada = await withFiles(fleet, {
    ...STRICT,
    "policies/a.yaml": celPolicy("a", "Deny", "apps", "deployments", expression),
  });
  expect(await ada.refused(CHECK)).toContain("policies/context.yaml");
  await fleet.write("policies/context.yaml", referenceExample("# policies/context.yaml"));
  expect(await ada.ok(CHECK)).toContain(`a of policies/a.yaml:1 judged 1 object\npos ${PASSES}`);
});

test("a folder without an enforcing rule needs no tool, and one such rule makes its faults count", async () => {
  const fleet = await releaseFleet();
  const ada = operator(fleet, "ada");
  const release = ["release", "pos", "--dry-run"];
  const aliases = [..."bcdefghij"].map((name, index) => `${name}: &${name} [${`*${"abcdefghi"[index]},`.repeat(9)}]`);
  await withFiles(fleet, {
    "policies/template.yaml": "kind: NetworkPolicy\nmetadata:\n  name: {{ .Values.name }}-deny\n",
    "policies/aliases.yaml": ["a: &a text", ...aliases].join("\n"),
    "policies/audit-log.yaml": { apiVersion: "audit.k8s.io/v1", kind: "Policy", rules: [{ level: "Metadata" }] },
    "policies/terraform.rego": 'package plan\ndeny contains "x" if input.resource_changes[_].type == "bucket"',
    "policies/audit.yaml": policy("audit", rule("a", { failureAction: "Audit" })),
  });
  symlinkSync("../bundles", join(fleet.folder, "policies/link"));
  fleet.commit("files of other tools");
  await fleet.write("policies/bucket.json", "{}");
  const output = await ada.ok(release);
  expect(output).toMatch(/^warning: .*kyverno is not on the PATH/m);
  expect(output).not.toContain(PASSES);

  const overridden = { failureAction: "Audit", failureActionOverrides: [{ action: "Enforce", namespaces: ["shop"] }] };
  for (const content of [policy("a", rule("a", overridden)), "apiVersion: kyverno.io/v1\nspec: ["]) {
    await withFiles(fleet, { "policies/a.yaml": content });
    fleet.commit("a policy");
    expect(await ada.refused(release)).toMatch(/^too-large: .*policies\/aliases.yaml/m);
  }
  await fleet.write("skerry-policies.yaml", "folder: null\n");
  fleet.commit("no policies");
  expect(await ada.ok(release)).not.toContain("policies/");
});

const LATEST = {
  ...STRICT,
  "bundles/pos/manifests/till.yaml": TILL_YAML.replace(
    /(?<=image: "?)[^\s",]+/,
    `till:latest@sha256:${"a1".repeat(32)}`,
  ),
};

test("a rule that only a digest satisfies warns, unless it asks for the digest @long", async () => {
  const forImages = (name: string, image: string) =>
    rule(name, { pattern: { spec: { containers: [{ image }] } } }, { match: matching("Pod") });
  const deny = (message: string, condition: string): string =>
    `deny contains "${message}" if {\n  some container in input.spec.template.spec.containers\n  ${condition}\n}\n`;
  const policies = (pattern: string, condition: string) => ({
    "policies/tags.yaml": {
      apiVersion: "kyverno.io/v1",
      kind: "ClusterPolicy",
      metadata: { name: "tags" },
      spec: { rules: [forImages("version", pattern), forImages("pinned", "*@sha256:*")] },
    },
    "policies/tags.rego": `package shops
is_pinned(image) if contains(image, "@")
${deny("Pin it.", "not is_pinned(container.image)")}${deny("Ask ops@example.com for a version.", condition)}`,
  });
  const fleet = await releaseFleet();
  const ada = await withFiles(fleet, { ...LATEST, ...policies("!*:latest", 'endswith(container.image, ":latest")') });
  const output = await ada.ok(CHECK);
  expect(failed(output, "warning"), output).toEqual(["shops.deny", "tags/autogen-version"]);
  expect(output).toContain("hides its tag from the rule: Ask ops@example.com for a version.");
  expect(output).not.toContain(PASSES);

  await withFiles(fleet, policies("!*:latest@*", 'contains(container.image, ":latest@")'));
  expect(failed(await ada.refused(CHECK), "policy")).toEqual(["shops.deny", "tags/autogen-version"]);
});

test("Rego: a rule with an exception, a helper or a function does not count as having judged @long", async () => {
  const ada = await withFiles(await releaseFleet(), {
    ...STRICT,
    "policies/limits.rego": `package shops
containers contains each if some each in input.spec.containers
deny contains "Set a limit." if {
  input.kind == "Deployment"
  some container in containers
  not container.resources.limits
}
owner(object) := object.metadata.labels.owner
deny_owner contains sprintf("Ask %s.", [name]) if {
  input.kind == "Deployment"
  name := owner(input)
}
deny_exempt contains "No Deployments." if input.kind == "Deployment"
exception contains ["exempt"] if input.metadata.namespace == "shop"
`,
  });
  const output = await ada.ok(CHECK);
  expect(output).toContain(referenceExample("shops.deny of"));
  expect(output).toMatch(/shops\.deny_owner .* cannot check .* depends on owner\n/);
  expect(output).toContain("an exception exempts 1 object from shops.deny_exempt");
  expect(output).not.toMatch(/judged \d/);
});
