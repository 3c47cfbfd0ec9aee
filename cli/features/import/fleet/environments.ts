/** This file finds the environments of a fleet, and names their rollout files and bundles. */
import type { Labels } from "../../../../shared/contract/documents/schema-types.ts";
import { type Application, dnsName, takeName } from "../application.ts";
import { leavesOf } from "../json-leaves.ts";
import { basesOf } from "../old/bases.ts";
import { mergedValues } from "../old/helm-values.ts";
import type { OldRepository } from "../old/repository.ts";
import { equalGroups } from "./variants.ts";

/** A change usually passes the environments in this order. */
const WORDS =
  "sandbox dev development test testing integration qa uat stage staging stg preprod live prd prod production".split(
    " ",
  );
const PARENT = /^env(?:ironment)?s?$/;
/** Among more names than these, `prod-london` is a store, and no environment of its own. */
const MAX_ENVIRONMENTS = 12;

function wordOf(name: string): string | undefined {
  return name.split("-").find((word) => WORDS.includes(word));
}

/**
 * Maps each cluster to the first of its names that has one of the usual words, or that follows a
 * name such as `envs`. A cluster without such a name counts as production.
 */
export function environmentsOf(namesByCluster: ReadonlyMap<string, readonly string[]>): Map<string, string> {
  const shortened = (name: string): string => wordOf(name) ?? "production";
  const found = [...namesByCluster].map(([cluster, names]) => {
    const name = names.map(dnsName).find((each, at) => wordOf(each) ?? PARENT.test(names[at - 1] ?? "")) ?? "";
    return [cluster, /^\D+$/.test(name) ? name : shortened(name)] as const;
  });
  const areStores = new Set(found.map(([, name]) => name)).size > MAX_ENVIRONMENTS;
  return new Map(found.map(([cluster, name]) => [cluster, areStores ? shortened(name) : name]));
}

/** The folder of an application counts only as a whole word, because `test-runner` is no stage. */
export function namesOf(old: OldRepository, cluster: string, labels: Labels, own: readonly Application[]): string[] {
  const folder = [...old.clusterFolders].find(([, name]) => name === cluster)?.[0] ?? "";
  const overlays = own.flatMap(({ objects, releases }) => [...objects, ...releases][0]?.build?.folder.split("/") ?? []);
  return [
    ...(Object.entries(labels).find(([key]) => PARENT.test(key)) ?? []),
    ...folder.replace(/\.ya?ml$/, "").split("/"),
    cluster,
    ...overlays.filter((each, at) => WORDS.includes(each) || PARENT.test(each) || PARENT.test(overlays[at - 1] ?? "")),
  ];
}

/**
 * Gives each environment of an application a rollout file. The last environment keeps the
 * application's name. Environments with the same overlay, charts and images share a bundle.
 */
export function withEnvironments(old: OldRepository, applications: readonly Application[]): Application[] {
  const { flat, rollouts } = old.fleet;
  const taken = new Set(applications.map(({ name }) => name));
  const rankOf = (environment: string): number => WORDS.indexOf(wordOf(environment) ?? "");
  return [...Map.groupBy(applications, ({ name }) => name)].flatMap(([title, same]) => {
    if (flat.has(title)) return same;
    const environments = [...Map.groupBy(same, ({ cluster }) => old.environments.get(cluster) ?? "")]
      .toSorted(([a], [b]) => rankOf(a) - rankOf(b))
      .map(([name, own], index, all) => {
        const rollout = index === all.length - 1 ? title : takeName(dnsName(`${title}-${name}`), taken);
        return { name, own, rollout };
      });
    if (environments.length === 1) return same;
    // A bundle must keep its objects when the environments later become equal or different.
    const earlier = (rollout: string) => environments.find((each) => each.rollout === rollouts.get(rollout))?.rollout;
    const groups = equalGroups(environments, ({ own }) => contentOf(old, own));
    return environments.flatMap((environment) => {
      const { name, own, rollout } = environment;
      const last = groups.find((group) => group.includes(environment))?.at(-1)?.rollout ?? title;
      const bundle = earlier(rollout) ?? earlier(last) ?? last;
      return own.map((each) => ({ ...each, name: bundle, environment: { name, title, rollout } }));
    });
  });
}

/** A chart's folder would be copied into each bundle, so its images stay in files of values. */
function contentOf(old: OldRepository, applications: readonly Application[]): unknown {
  const versions = applications.flatMap(({ objects, releases }) => {
    const values = releases.filter(({ chart }) => typeof chart !== "string").map(mergedValues);
    const images = leavesOf([...objects.map(({ object }) => object), ...values]).filter(({ path }) =>
      path.slice(-2).some((key) => key === "image" || key === "tag"),
    );
    return [
      ...releases.map(({ chart }) => JSON.stringify(chart)),
      ...images.map(({ leaf }) => old.variables.resolve(leaf)),
    ];
  });
  return [basesOf(old, applications).kustomization, [...new Set(versions)].toSorted()];
}
