/** This test reads each plan as a reviewer does, and then looks at what the clusters have got. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseDocument, stringify } from "yaml";
import { ask } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Clone } from "../lab/git/pull-requests.ts";
import { seeded } from "../support/clock.ts";
import { shopsByPullRequests } from "./pull-request-shops.ts";

const LONG = { timeout: 1_800_000 };
const SEED = Number(process.env["SKERRY_SEED"] ?? 1);
const SITES = ["s-1", "s-2", "s-3", "s-4"];
const undo = new Undo();
let shops: Awaited<ReturnType<typeof shopsByPullRequests>>;

beforeAll(async () => {
  shops = await shopsByPullRequests(undo, ["staging", "prod", "prod", "prod"]);
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

/** Maps keys such as `s-1 menu first` to the text in that site's ConfigMap. */
type Fields = Record<string, string>;

/** Reads the bundles of all seeds, because a new label also changes the bundle of an earlier one. */
async function inClusters(): Promise<Fields> {
  const fields: Fields = {};
  for (const [index, cluster] of shops.clusters.entries()) {
    const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps");
    for (const { metadata, data } of (body as { items: { metadata: { name: string }; data: Fields }[] }).items)
      for (const [key, text] of metadata.name.startsWith("team-") ? Object.entries(data) : [])
        fields[`${SITES[index]} ${metadata.name} ${key}`] = text;
  }
  return fields;
}

/** Makes the changes that the plan promises, and checks each old value that it names. */
function asPlanned(plan: string, before: Fields): Fields {
  const fields = { ...before };
  const ofRollout = (name: string): string[] => (name.includes("-staging") ? SITES.slice(0, 1) : SITES.slice(1));
  for (const step of plan.split("\n\n")) {
    const planned = [...step.matchAll(/^ {2}(\S+): \d sites?,/gm)].flatMap(([, name = ""]) => ofRollout(name));
    const blocks = step.matchAll(/((?:^ {2}[-+~] v1 ConfigMap .*\n?)+)((?: {6}.*\n?)*)/gm);
    for (const [, heads = "", lines = ""] of blocks) {
      const objects = [...heads.matchAll(/([-+~]) v1 ConfigMap shop\/([\w-]+)(.*)/g)];
      for (const [index, [, sign, name, rest = ""]] of objects.entries()) {
        const sites = rest.match(/\bs-\d\b/g) ?? rest.match(/rollouts\/\S+/g)?.flatMap(ofRollout) ?? planned;
        const own = index === objects.length - 1 || step.startsWith("The same") ? lines : "";
        for (const site of sites) {
          const at = (key = ""): string => `${site} ${name} ${key}`;
          for (const key of Object.keys(fields)) if (sign === "-" && key.startsWith(at())) delete fields[key];
          for (const [, key, text = ""] of own.matchAll(/\+ {3}(first|second|mode|tax): (.*)/g)) fields[at(key)] = text;
          for (const [, key, from, to] of own.matchAll(/\/data\/(\w+): (?:"(.*)"|\(none\)) -> (?:"(.*)"|\(none\))/g)) {
            expect(fields[at(key)], `the old value of ${at(key)} in\n${plan}`).toBe(from);
            if (to === undefined) delete fields[at(key)];
            else fields[at(key)] = to;
          }
        }
      }
    }
  }
  return fields;
}

test.each<[number, number, string]>([
  [SEED, 8, ""],
  [SEED + 1, 30, " @long"],
])("each plan says what the clusters get (seed %i, %i merges)%s", LONG, async (seed, merges) => {
  const { host, stage } = shops;
  const name = `team-${seed}`;
  const random = seeded(seed);
  const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)] as T;
  const configMap = (title: string, more: object) =>
    stringify({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: `${name}-${title}`, namespace: "shop" },
      ...more,
    });
  const [source, main, extra] = ["bundle", "manifests/main", "manifests/extra"].map(
    (each) => `bundles/${name}/${each}.yaml`,
  ) as [string, string, string];
  const [staging, production] = [`rollouts/${name}-staging.yaml`, `rollouts/${name}.yaml`];
  const set = (clone: Clone, file: string, path: string[], value: unknown): void => {
    const document = parseDocument(clone.read(file));
    document.setIn(path, value);
    clone.write(file, document.toString({ lineWidth: 0 }));
  };
  let count = 0;
  // Few words recur, so that a site sometimes has the new value already.
  const word = (): string => pick("one", "two", `word${++count}`, `word${++count}`);
  const overlay = (): string =>
    configMap("main", { data: pick<object>({ first: word() }, { second: word() }, { tax: word(), first: null }) });
  const start = (clone: Clone): void => {
    const settings = {
      kind: "BundleSource/v1",
      name,
      version: "1.0.0",
      content: { manifests: "manifests" },
      scope: [{ sites: {} }],
      rollouts: [`${name}-staging`, name],
      health: { holdFor: "1s", deadline: "3m" },
      prune: { share: "100%" },
      variables: {
        TAX: { default: "low" },
        MODE: { default: "calm", settable: "hub", pattern: "^[a-z0-9]+$" },
        TOWN: { label: "town", default: "none" },
      },
      overlays: ["north", "south"].map((town) => ({ sites: { town }, patch: `${town}.yaml` })),
    };
    clone.write(source, stringify(settings));
    clone.write(
      main,
      configMap("main", { data: { first: "a", second: "b", tax: "${TAX} in ${TOWN}", mode: "${MODE}" } }),
    );
    clone.write(extra, "# The bundle may get a second object.\n");
    for (const town of ["north", "south"]) clone.write(`bundles/${name}/${town}.yaml`, overlay());
    for (const [file, env] of [
      [staging, "staging"],
      [production, "prod"],
    ] as const)
      clone.write(
        file,
        stringify({ kind: "Rollout/v1", bundle: name, version: "1.0.0", sites: { env }, waves: [{ name: "all" }] }),
      );
    set(clone, "sites/s-3.yaml", ["labels", "town"], "north");
    set(clone, "sites/s-4.yaml", ["values", name, "TAX"], "high");
  };
  const ofBase = (clone: Clone) => set(clone, main, ["data", pick("first", "second")], word());
  const ofBundle = [
    ofBase,
    ofBase,
    (clone: Clone) => set(clone, source, ["variables", pick("TAX", "MODE", "TOWN"), "default"], word()),
    (clone: Clone) => clone.write(`bundles/${name}/${pick("north", "south")}.yaml`, overlay()),
    (clone: Clone) =>
      clone.write(
        extra,
        clone.read(extra).startsWith("#")
          ? configMap("extra", { data: { first: word(), tax: "${TAX}" } })
          : "# None.\n",
      ),
    (clone: Clone) => set(clone, pick(staging, production), ["values", "MODE"], `mode${++count}`),
  ];
  const ofSites = [
    (clone: Clone) => set(clone, `sites/${pick(...SITES)}.yaml`, ["values", name, pick("TAX", "MODE")], word()),
    (clone: Clone) => set(clone, `sites/${pick(...SITES)}.yaml`, ["labels", "town"], pick("north", "south", "west")),
  ];
  const ship = async (branch: string): Promise<string> => {
    const [before, old] = [await inClusters(), host.clone()];
    const { code, text: plan } = await host.check(branch);
    expect(code, plan).toBe(0);
    const commit = host.merge(branch);
    const keys = ["pos", "site"].flatMap((key) => ["--key", join(stage.fleet.keys, key)]);
    const job = await host.job().skerry("apply", ...keys, "--watch", "--timeout", "3m");
    expect(job.code, job.text).toBe(0);
    const after = await inClusters();
    expect(after, plan).toEqual(asPlanned(plan, before));
    const fieldLines = plan
      .split("\n\n")
      .flatMap((step) => (step.startsWith("sign") ? [] : (step.match(/^ +\/data\/(?:second|mode).*/gm) ?? [])));
    expect(fieldLines, plan).toEqual([...new Set(fieldLines)]);
    // A site that keeps its text although the manifest has changed must be named, with the reason.
    for (const key of `s-1 ${name}-main mode` in before ? ["first", "second"] : []) {
      const [from, to] = [old, host.clone()].map((clone) => parseDocument(clone.read(main)).getIn(["data", key]));
      const missed = SITES.filter((site) => {
        const at = `${site} ${name}-main ${key}`;
        return from !== to && before[at] === after[at] && after[at] !== to && !plan.includes("sign the records");
      });
      for (const site of missed)
        expect(plan).toMatch(new RegExp(`/data/${key} in .* does not reach .*${site}.*the overlay (north|south).yaml`));
    }
    return commit;
  };
  await ship(host.open(start));
  let revertible: string | undefined;
  for (let round = 0; round < merges; round += 1) {
    const edits = Array.from({ length: pick(1, 2, 3) }, () => pick(...ofBundle, ...ofSites));
    const reverted = random() < 0.4 ? revertible : undefined;
    const commit = await ship(
      reverted ? host.revert(reverted) : host.open((clone) => edits.map((edit) => edit(clone))),
    );
    const isPlain = edits.every((edit) => ofBundle.slice(0, -1).includes(edit));
    revertible = !reverted && isPlain && host.origin.git("show", "--format=", commit) !== "" ? commit : undefined;
  }
});
