import { describe, expect, it } from "vitest";
import type { BuiltBundle } from "../../../cli/build/build-bundle.ts";
import { type CheckFacts, NO_FACTS } from "../../../cli/checks/check-facts.ts";
import { checkFolder } from "../../../cli/checks/check-folder.ts";
import { checkVersion } from "../../../cli/checks/check-version.ts";
import type { VersionToCheck } from "../../../cli/checks/version-to-check.ts";
import type { BundleVersion } from "../../../cli/inspect/diff-bundles.ts";
import { AppError } from "../../../shared/errors.ts";
import { agentDeploymentRef } from "../../../shared/kubernetes/agent-deployment.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import {
  accepting,
  configMap,
  job,
  object,
  other,
  pos,
  refusalText,
  refused,
  refusedKinds,
  service,
  site,
  update,
  workload,
} from "./version-lab.ts";

const TILL = workload("till");
const GOOD = [TILL, service("till")];
const check = (version: VersionToCheck, facts: Partial<CheckFacts> = {}) =>
  checkVersion(version, { ...NO_FACTS, ...facts });
const promotion = (version: VersionToCheck): VersionToCheck => ({ ...version, folder: null, isPublished: true });

describe("only content excuses", () => {
  const broken = [TILL, service("til")];

  it.each([
    ["a release", update(pos(2, GOOD), pos(3, broken))],
    ["a lower number", update(pos(2, GOOD), pos(3, broken, { version: "1.0.1" }))],
    ["a promotion", promotion(update(pos(2, GOOD), pos(3, broken)))],
    [
      "a version after an unfinished one with the same fault",
      update(pos(2, GOOD), pos(4, broken), { named: pos(3, broken) }),
    ],
  ])("a mistyped selector is refused in %s", (_title, version) => {
    expect(refusedKinds(version)).toEqual(["loss"]);
  });

  it("nothing refuses known good content, not even a policy", () => {
    const ofTools = { errors: [new AppError("policy", "the rule no-root fails")] };
    const version = update(pos(2, GOOD), pos(3, broken), { isKnownGood: true });
    expect(check(version, { ofTools })).toMatchObject({
      refusals: [],
      warnings: ["the rule no-root fails", expect.stringContaining("no longer selects any Pod")],
    });
    expect(refused(update(pos(2, GOOD), pos(3, GOOD)), { ofTools })).toEqual(["the rule no-root fails"]);
  });

  it("a rollback is not warned of the Job and the selector that it takes back", () => {
    const running = pos(2, [workload("till", { app: "pos" }), job("db-add-index")]);
    const rollback = { ...update(running, pos(1, [TILL]), { isKnownGood: true }), isPublished: true };
    expect(check(rollback)).toMatchObject({ refusals: [], warnings: [] });
  });

  it.each(["unfinished", "stopped"] as const)("a fix may drop the claim that an %s version has added", (standing) => {
    const bad = pos(2, [workload("till", { claim: "cache" })]);
    const fix = pos(3, [workload("till", { tag: "2" })]);
    expect(refused(update(pos(1, [TILL]), fix, { named: bad, others: [other(standing, bad, "s-1")] }))).toEqual([]);
  });
});

describe("the checks compare with what the sites run", () => {
  const old = pos(1, [workload("till", { app: "pos" })]);
  const late = { others: [other("older", old, "s-2")] };

  it("a late site asks nothing that the way to the stable version has asked", () => {
    expect(refused(update(pos(2, [TILL]), pos(3, [workload("till", { tag: "2" })]), late))).toEqual([]);
  });

  it("a harm that only a late site suffers names that site", () => {
    const stable = pos(2, [TILL], { recreate: [{ name: "till" }] });
    expect(refusalText(update(stable, pos(3, [TILL]), late))).toMatch(
      /^at s-2 \(now on 1.1.0\), .* changes spec.selector/,
    );
    expect(refused(update(stable, pos(3, [TILL]), { others: [other("older", old)] }))).toEqual([]);
  });

  it("a rollout file that keeps its version is not compared again", () => {
    const broken = pos(3, [TILL, service("til")]);
    expect(refused(promotion(update(pos(2, GOOD), broken, { named: broken })))).toEqual([]);
  });

  it("a warning that the released version has too is a reminder", () => {
    const gate = (tag: string) => workload("gate", { tag, container: { ports: [{ hostPort: 502 }] } });
    expect(check(update(pos(1, [gate("1")]), pos(2, [gate("2")])))).toMatchObject({
      warnings: [],
      reminders: [expect.stringContaining("host port 502")],
    });
  });
});

describe("a reverted change", () => {
  const till = (tag: string, memory = "512Mi") =>
    workload("till", { tag, container: { resources: { limits: { memory } } } });
  const [good, bad, both] = [pos(1, [till("1")]), pos(2, [till("2")]), pos(3, [till("2", "384Mi")])];
  const stops = [
    { stopped: both, good: bad },
    { stopped: bad, good },
  ];

  it("is refused for each stop, and `skerry revert` is advised while main has it", () => {
    const version = update(good, pos(4, [till("2", "384Mi"), service("till")]), { named: both, stops });
    expect(refused(version)).toEqual(["reverted:1.3.0", "reverted:1.2.0"]);
    expect(refusalText(version)).toContain("`skerry revert pos --to 1.1.0 --reason TEXT`");
  });

  it("does not advise a command that would also revert a later version", () => {
    const later = pos(4, [till("2", "384Mi"), service("till")]);
    const version = update(good, pos(5, [till("2", "384Mi"), service("other")]), { named: later, stops });
    expect(refusalText(version)).toContain("take that change out of bundles/pos");
    expect(refusalText(version)).not.toContain("skerry revert");
  });

  it("leads with the acceptance if it returns alone after it has left main", () => {
    const version = update(good, pos(4, [till("1", "384Mi")]), { stops });
    expect(refusalText(version)).toMatch(/memory; accept the change if it was harmless/);
    expect(refusalText(version)).not.toContain("skerry revert");
    expect(refused(accepting(version, "reverted:1.3.0"))).toEqual([]);
  });

  it("is refused in a promotion, also of the stopped version itself", () => {
    expect(refused(promotion(update(good, bad, { stops })))).toEqual(["reverted:1.2.0"]);
  });

  it("is not asked again once the stable version has it, and a corrected one passes", () => {
    const stable = pos(4, [till("1", "384Mi")]);
    expect(refused(update(stable, pos(5, [till("3", "384Mi")]), { stops }))).toEqual([]);
  });

  it("counts as a whole if it was stopped long ago", () => {
    const earlierStops = [bad.manifest];
    expect(refused(update(good, pos(9, [till("2")]), { earlierStops }))).toEqual(["reverted:1.2.0"]);
    expect(refused(update(good, pos(9, [till("2", "1Gi")]), { earlierStops }))).toEqual([]);
  });
});

describe("volume claims", () => {
  const set = (name: string) =>
    workload(name, {
      kind: "StatefulSet",
      container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
      spec: { volumeClaimTemplates: [{ metadata: { name: "data" } }] },
    });
  const user = workload("till", { claim: "receipts" });
  const backup = object("batch/v1", "CronJob", "backup", { spec: { jobTemplate: { spec: user["spec"] ?? {} } } });
  const inOffice = { ...user, metadata: { name: "till", namespace: "office" } };

  it.each<[string, KubeObject[], KubeObject[]]>([
    ["a claim is renamed", [user], [workload("till", { claim: "bills" })]],
    ["a workload is renamed with its claim", [user], [workload("a-till", { claim: "a-receipts" })]],
    ["a renamed workload has no claim", [user], [workload("a-till")]],
    ["a StatefulSet is renamed", [set("db")], [set("a-db")]],
    ["a workload goes to another namespace", [user], [inOffice]],
    ["only the backup still mounts it", [user, backup], [workload("a-till", { claim: "a-receipts" }), backup]],
  ])("are lost if %s", (_title, before, after) => {
    expect(refusedKinds(update(pos(1, before), pos(2, after)))).toEqual(["loss"]);
  });

  it.each<[string, KubeObject[], KubeObject[]]>([
    ["the claim moves", [user, workload("printer")], [TILL, workload("printer", { claim: "receipts" })]],
    ["a renamed workload keeps it", [user], [workload("a-till", { claim: "receipts" })]],
    ["the workload is only deleted", [user, workload("printer")], [workload("printer")]],
  ])("are not lost if %s", (_title, before, after) => {
    expect(refused(update(pos(1, before), pos(2, after)))).toEqual([]);
  });
});

describe("a certain failure", () => {
  const secret = (text: string) => object("v1", "Secret", "db", { stringData: { password: text } });

  it("of a new variable without values is refused, unless the drafts or a name answer", () => {
    const version = update(pos(1, GOOD), pos(2, GOOD, { variables: { PUMPS: {} } }));
    const values = { pos: { PUMPS: "2" } };
    expect(refusalText(version)).toContain("PUMPS has no value at s-1, s-2");
    expect(refusalText(version, { drafts: new Map([["s-1", site("s-1", { values })]]) })).toContain("no value at s-2,");
    expect(refused({ ...version, records: [site("s-1", { values }), site("s-2", { bundles: [] })] })).toEqual([]);
    expect(refused(accepting(version, "missing-value:PUMPS"))).toEqual([]);
  });

  it("of a new secret variable is refused, but a site that lacked it before stops no fix", () => {
    const next = pos(2, [secret("${PASSWORD}")], { secretVariables: ["PASSWORD"] });
    const version = update(pos(1, [secret("dev")]), next);
    expect(refused(version)).toEqual(["missing-value:PASSWORD"]);
    expect(refused(version, { unsealed: new Map(["s-1", "s-2"].map((id) => [id, ["PASSWORD"]])) })).toEqual([]);
    expect(check(update(next, pos(3, [secret("${PASSWORD}"), TILL], { secretVariables: ["PASSWORD"] })))).toMatchObject(
      {
        refusals: [],
        warnings: [expect.stringContaining("PASSWORD has no value at s-1, s-2")],
      },
    );
  });

  it("of a lost image is refused, also if nothing is new, and a silent registry is said", () => {
    const stable = pos(1, GOOD, { images: [{ ref: "example.com/app:1", digest: "sha256:aa" }] });
    const version = { ...update(stable, stable), isPublished: true, rollouts: [] };
    const answer = (code: AppError["code"]) => ({
      images: { ...NO_FACTS.images, refused: new Map([["sha256:aa", new AppError(code, "no")]]) },
    });
    expect(refusedKinds(version, answer("not-found"))).toEqual(["missing-image"]);
    expect(check(version, answer("unreachable"))).toMatchObject({
      refusals: [],
      notChecked: ["whether the registry still has example.com/app:1: no"],
    });
  });

  it("of agents that are all too old is refused, and a few old ones are named", () => {
    const version = update(pos(1, GOOD), pos(2, GOOD, { minAgent: "0.14.0" }));
    const hub = (...versions: string[]) => {
      const agents = versions.map((agent, index) => ({
        id: `s-${index + 1}`,
        agent,
        architectures: [],
        committed: null,
      }));
      return { hub: { ...NO_FACTS.hub, agents } };
    };
    expect(refused(version, hub("0.13.0", "0.13.0"))).toEqual(["old-agents:0.14.0"]);
    expect(check(version, hub("0.14.0", "0.13.0"))).toMatchObject({
      refusals: [],
      warnings: [expect.stringMatching(/keep what they run: s-2 \(0.13.0\);/)],
    });
  });

  it("of an object that another bundle has at the same sites is refused", () => {
    const prices = configMap("prices", {});
    const content = {
      name: "menu",
      scope: [{ sites: {} }],
      objects: new Map([["ConfigMap shop/prices", prices]]),
      version: null,
    };
    const menu = { name: "menu", released: content, next: content, rollouts: [], removals: [], running: new Map() };
    const version = update(pos(1, GOOD), pos(2, [...GOOD, prices]));
    expect(refused(version, { otherBundles: [menu] })).toEqual([]);
    const records = [site("s-1", { bundles: ["*"] })];
    expect(refusedKinds({ ...version, records }, { otherBundles: [menu] })).toEqual(["unsafe-move"]);
  });

  it.each([
    ["0.14.3", ["newer-agent:0.15.0"]],
    ["0.15.0", []],
    ["0.16.0", []],
  ])("of agent 0.15.0 with a hub of %s is %j", (version, names) => {
    expect(refused(agentRelease(), { hub: { ...NO_FACTS.hub, version } })).toEqual(names);
  });
});

function agentRelease(settings: object = {}): VersionToCheck {
  const { apiVersion, kind, namespace, name } = agentDeploymentRef("skerry-agent-0-15-0");
  const deployment = { ...TILL, apiVersion, kind, metadata: { namespace, name } };
  return update(pos(1, []), pos(2, [deployment], settings));
}

it("one line says all that a silent hub has left open", () => {
  expect(check(agentRelease({ minAgent: "0.14.0" })).notChecked).toEqual([
    expect.stringMatching(
      /^only the hub knows whether a site has an agent before 0.14.0.*new enough for agent 0.15.0$/,
    ),
  ]);
  expect(check(update(pos(1, GOOD), pos(2, [...GOOD, configMap("prices", {})]))).notChecked).toEqual([]);
});

it("a folder without a fleet gets the checks of its content, and those of no update", () => {
  const refusalsOf = (version: BundleVersion) =>
    checkFolder({ ...version, harms: [], acceptance: { names: [] } } as unknown as BuiltBundle).refusals;
  const chart = object("helm.cattle.io/v1", "HelmChart", "ledger", { spec: { failurePolicy: "abort" } });
  expect(refusalsOf(pos(1, [chart]))).toMatchObject([{ fix: expect.stringContaining("blocked-helm-release:ledger") }]);
  expect(refusalsOf(pos(2, [], { remove: true }))).toEqual([]);
});
