/** Each optional kind adds rights, which must neither disturb the others nor lack in the manual. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type KindRef, type Kube, KubeError, type WatchOptions } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { type Rule, rbacFor } from "../../../agent/rights/rbac-rules.ts";
import { groupKindOf, objectsAt, unseenReason } from "../../../shared/kubernetes/kube-object.ts";
import { isAtLeast } from "../../../shared/semver.ts";
import { FakeClock } from "../../support/clock.ts";
import { rootDocument } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";

const KINDS: KindRef[] = [
  "v1 PersistentVolumeClaim",
  "v1 Secret",
  "v1 Service",
  "apps/v1 StatefulSet",
  "batch/v1 CronJob",
  "helm.cattle.io/v1 HelmChart",
  "helm.cattle.io/v1 HelmChartConfig",
  "helm.toolkit.fluxcd.io/v2 HelmRelease",
].map((text) => ({ apiVersion: text.split(" ")[0] ?? "", kind: text.split(" ")[1] ?? "" }));

function rightsFor(kinds: readonly KindRef[]): { namespace: unknown; verb: string; resource: string }[] {
  const delegations = rootDocument().bundles.map((each) => ({
    ...each,
    namespaces: ["shop"],
    kinds: kinds.map(groupKindOf),
  }));
  return rbacFor(delegations, []).objects.flatMap((role) =>
    (objectsAt(role, "rules") as Rule[]).flatMap(({ resources, verbs }) =>
      resources.flatMap((resource) => verbs.map((verb) => ({ namespace: role.metadata["namespace"], verb, resource }))),
    ),
  );
}

/** Like the real client, this one lists first, and then opens the watch. */
function serverWith(rights: ReturnType<typeof rightsFor>): Kube {
  const watch = async ({ kind }: KindRef, { namespace, signal, onEvent, onOpen }: WatchOptions): Promise<void> => {
    const authorize = (verb: string) => {
      const found = rights.filter((right) => right.verb === verb && right.resource === `${kind.toLowerCase()}s`);
      if (!found.some((right) => right.namespace === undefined || right.namespace === namespace))
        throw new KubeError("forbidden", "RBAC does not allow it", { status: 403, reason: "" });
    };
    await Promise.resolve();
    authorize("list");
    onEvent({ type: "synced", resourceVersion: "1" });
    authorize("watch");
    onOpen?.();
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
  };
  return { watch } as Partial<Kube> as Kube;
}

it("with the rights for any set of kinds, the agent keeps seeing the objects of each", async () => {
  for (let set = 1; set < 2 ** KINDS.length; set += 1) {
    const [kinds, clock] = [KINDS.filter((_, bit) => (set >> bit) % 2 === 1), new FakeClock(0)];
    const kube = serverWith(rightsFor(kinds));
    const live = new LiveState({ kube, clock, random: () => 1, log: quiet, onChange: () => {}, fingerprint });
    onTestFinished(() => live.close());
    const refs = kinds.map((kind) => ({ ...kind, namespace: "shop", name: "till" }));
    live.watchKinds(refs);
    const unseen = new Set<string>();
    for (let second = 0; second < 120; second += 1) {
      clock.advance(1000);
      await new Promise(setImmediate);
      for (const ref of refs) if (second > 30 && unseenReason(live.view(), ref) !== undefined) unseen.add(ref.kind);
    }
    expect({ kinds, unseen: [...unseen] }).toEqual({ kinds, unseen: [] });
  }
});

it("each further right stands in the reference, and the new ones in the upgrade steps", () => {
  const read = (page: string) => readFileSync(join(import.meta.dirname, "../../../docs", page), "utf8");
  const [, section = ""] = read("reference/agent-rules.md").split(/### What `rbac` grants|## Keys of the site/);
  const rows = section
    .split("\n")
    .filter((line) => line.startsWith("|"))
    .map((line) => line.split("|"));
  const names = (cell = "") => [...cell.matchAll(/`([a-z/]+)`/g)].map(([, name]) => name);
  const missing = [
    [],
    ...KINDS.map((kind) => [kind]),
    [{ apiVersion: "example.com/v1", kind: "Till" }, KINDS[3] as KindRef],
  ].flatMap((kinds) =>
    rightsFor(kinds)
      .filter(
        ({ namespace, resource }) =>
          namespace !== "skerry-system" &&
          (namespace === undefined || !kinds.some(({ kind }) => `${kind.toLowerCase()}s` === resource)),
      )
      .filter(
        ({ verb, resource }) => !rows.some((row) => names(row[2]).includes(verb) && names(row[2]).includes(resource)),
      )
      .map(({ verb, resource }) => `${verb} ${resource}`),
  );
  expect(missing).toEqual([]);
  const releases = read("../CHANGELOG.md").split("\n## ");
  for (const [, , right, , since = ""] of rows.filter((row) => isAtLeast(row[4]?.trim() ?? "", "0.11.0"))) {
    const steps = releases.find((text) => text.startsWith(since.trim()));
    expect(names(steps)).toEqual(expect.arrayContaining(names(right)));
  }
});
