import { expect, it } from "vitest";
import { NO_FACTS } from "../../../cli/checks/check-facts.ts";
import { checkVersion } from "../../../cli/checks/check-version.ts";
import type { VersionToCheck } from "../../../cli/checks/version-to-check.ts";
import type { RunView, SiteView } from "../../../shared/contract/api/fleet.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import {
  accepting,
  configMap,
  object,
  other,
  pos,
  refusalText,
  refused,
  site,
  update,
  workload,
} from "./version-lab.ts";

const NAME = "repeated-failure:1.2.0";
const CRASH = "CrashLoopBackOff: container main exited with code 3, in apps/v1 Deployment shop/till";

const reads = (name: string) => ({ envFrom: [{ configMapRef: { name } }] });
const timeout = (value: string) => ({ env: [{ name: "TIMEOUT", value }] });
const till = (tag: string, container: JsonObject = {}, spec: JsonObject = {}) =>
  workload("till", { tag, container: { ...reads("till"), ...timeout("30"), ...container }, spec });
const menu = (tag: string) => workload("till-menu", { tag, container: reads("menu") });
const role = (...verbs: string[]) => object("rbac.authorization.k8s.io/v1", "Role", "till", { rules: [{ verbs }] });
const policy = (port: number) =>
  object("networking.k8s.io/v1", "NetworkPolicy", "till", { spec: { egress: [{ ports: [{ port }] }] } });

const STABLE = [
  till("1"),
  menu("1"),
  configMap("till", { a: "1" }),
  configMap("menu", { a: "1" }),
  role("get"),
  policy(53),
];

function changed(objects: readonly KubeObject[], changes: readonly KubeObject[]): KubeObject[] {
  const keyOf = ({ kind, metadata }: KubeObject): string => `${kind} ${metadata.name}`;
  return [...new Map([...objects, ...changes].map((each) => [keyOf(each), each])).values()];
}

interface Situation {
  failure?: KubeObject[];
  settings?: object;
  run?: object;
}

/** 1.2.0 has failed, and 1.3.0 has these further changes. */
function afterFailure(changes: KubeObject[], { failure = [till("2")], settings, run }: Situation = {}): VersionToCheck {
  const objects = changed(STABLE, failure);
  const failed = pos(2, objects);
  const baseline = { named: failed, others: [other("unfinished", failed)] };
  const paused = { rollout: "pos", bundle: "pos", version: "1.2.0", values: {}, phase: "paused" };
  const runs = [{ ...paused, heldBy: [{ reason: "failures" }], reasons: [{ words: CRASH }], ...run } as RunView];
  return { ...update(pos(1, STABLE), pos(3, changed(objects, changes), settings), baseline), runs };
}

it.each<[string, VersionToCheck]>([
  ["another timeout", afterFailure([till("2", timeout("45"))])],
  ["more replicas", afterFailure([till("2", {}, { replicas: 3 })])],
  ["a label", afterFailure([{ ...till("2"), metadata: { name: "till", namespace: "shop", labels: { a: "b" } } }])],
  ["the image of another workload", afterFailure([menu("2")])],
  ["the configuration of another workload", afterFailure([configMap("menu", { a: "2" })])],
  ["who may read logs", afterFailure([], { settings: { logs: { sites: {} } } })],
])("a version that changes only %s is refused", (_title, version) => {
  expect(refused(version)).toEqual([NAME]);
  expect(refusalText(version)).toMatch(/1.2.0 has failed.*CrashLoopBackOff.*keeps its change of .*image/);
  expect(refused(accepting(version, NAME))).toEqual([]);
});

const named = { reasons: [{ words: `${CRASH}; TIMEOUT is too short` }] };

it.each<[string, VersionToCheck]>([
  ["a new image", afterFailure([till("3")])],
  ["the stable image", afterFailure([till("1"), menu("2")])],
  ["a new setting", afterFailure([till("2", { env: [...timeout("30").env, { name: "MODE", value: "a" }] })])],
  [
    "a setting that the failed version changed",
    afterFailure([till("2", timeout("20"))], { failure: [till("2", timeout("1"))] }),
  ],
  ["a setting that the failure names", afterFailure([till("2", timeout("45"))], { run: named })],
  ["more memory", afterFailure([till("2", { resources: { limits: { memory: "1Gi" } } })])],
  ["its configuration", afterFailure([configMap("till", { a: "2" })])],
  ["a Role", afterFailure([role("get", "list")])],
  ["a policy", afterFailure([policy(443)])],
  ["a new object", afterFailure([workload("cache")])],
  ["a deadline", afterFailure([], { settings: { health: { deadline: "20m" } } })],
  ["the old image of another workload", afterFailure([menu("1")], { failure: [menu("2")] })],
  ["any workload, if the sites blame none", afterFailure([menu("2")], { run: { reasons: [] } })],
  ["a value of the rollout", afterFailure([menu("2")], { run: { values: { MODE: "a" } } })],
])("%s may be the cure", (_title, version) => {
  expect(refused(version)).toEqual([]);
});

it("a new record of a failed site may be the cure", () => {
  const sites = [{ id: "s-1", bundles: [{ bundle: "pos", failed: { version: "1.2.0", record: 4 } }] } as SiteView];
  const withRecord = (number: number) => ({ ...afterFailure([menu("2")]), records: [site("s-1", { number })] });
  expect(refused(withRecord(4), { hub: { ...NO_FACTS.hub, sites } })).toEqual([NAME]);
  expect(refused(withRecord(5), { hub: { ...NO_FACTS.hub, sites } })).toEqual([]);
});

it.each([{ phase: "rolling" }, { heldBy: [{ reason: "person" }] }, { rollout: "staging" }, { recordsOnly: true }])(
  "a run with %j refuses nothing",
  (run) => {
    expect(refused(afterFailure([menu("2")], { run }))).toEqual([]);
  },
);

it("the plan says that a possible cure sends the failed image again", () => {
  expect(checkVersion(afterFailure([role("get", "list")]), NO_FACTS).effects).toEqual([
    expect.stringMatching(/^1.2.0 has failed.*keeps its change of .*image, and tries it again$/),
  ]);
});
