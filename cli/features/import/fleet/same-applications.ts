/** This file finds the applications of different clusters that become one bundle. */
import { posix } from "node:path";
import { podTemplatesOf } from "../../../../shared/render/pod-template.ts";
import { AGENT_BUNDLE } from "../../../checkout/extend-root.ts";
import { type Application, dnsName, takeName } from "../application.ts";
import { cached } from "../cached.ts";

/** Holds the applications of one bundle, by cluster. */
type Group = Map<string, Application>;

/**
 * Gives one name to applications that have the same workloads, or the same name apart from that of
 * their cluster, such as `store-1-till` and `store-2-till`.
 */
export function withSharedNames(applications: readonly Application[]): Application[] {
  const groups = new Set<Group>();
  const byKey = new Map<string, Set<Group>>();
  const keysOf = (each: Application): string[] => {
    const [name, content] = [titleOf(each), contentOf(each)];
    // A Kustomization is divided only in the clusters in which it has several applications.
    const rest = hasWorkloads(each) ? "" : `rest ${name.replace(/-shared$/, "")}`;
    return [`both ${name} ${content}`, content && `content ${content}`, `name ${each.name}`, `name ${name}`, rest];
  };
  for (const [cluster, own] of Map.groupBy(applications, (each) => each.cluster)) {
    const open = new Map(own.map((each) => [each, keysOf(each)]));
    const add = (application: Application, group: Group): void => {
      groups.add(group.set(cluster, application));
      for (const key of open.get(application) ?? []) if (key !== "") cached(byKey, key, () => new Set()).add(group);
      open.delete(application);
    };
    // The best matches come first, so that a weaker match cannot take the place of another.
    for (const rank of [0, 1, 2, 3, 4]) {
      for (const [application, keys] of open) {
        const group = [...(byKey.get(keys[rank] ?? "") ?? [])].find((each) => !each.has(cluster));
        if (group !== undefined) add(application, group);
      }
    }
    for (const application of open.keys()) add(application, new Map());
  }
  const taken = new Set([AGENT_BUNDLE]);
  return [...groups].flatMap((group) => {
    const name = takeName(sharedName([...group.values()]), taken);
    return [...group.values()].map((each) => ({ ...each, name }));
  });
}

function sharedName(members: readonly Application[]): string {
  const names = new Set(members.map(({ name }) => name));
  const titles = members.length > 1 && names.size === 1 ? [...names] : members.map(titleOf);
  const [[commonest = ""] = []] = [...Map.groupBy(titles, String).values()].toSorted((a, b) => b.length - a.length);
  const words = commonest.split("-").filter((word) => titles.every((title) => title.split("-").includes(word)));
  return words.join("-") || commonest;
}

/** A name may also end with only the last word of its cluster, as `till-east` in `shops-east`. */
export function withoutCluster(name: string, cluster: string): string {
  const whole = `-${name}-`.replace(`-${cluster}-`, "-");
  const end = `-${cluster.split("-").at(-1)}`;
  return dnsName(whole === `-${name}-` && name.endsWith(end) ? name.slice(0, -end.length) : whole);
}

/** An application that is named only after its cluster takes the name of its chart or folder. */
function titleOf({ name, cluster, objects, releases }: Application): string {
  const folders = posix
    .dirname(objects[0]?.file ?? "")
    .split("/")
    .filter((each) => !/^(?:base|overlays)$/.test(each));
  const titles = [name, ...releases.map((each) => each.name), ...folders.toReversed()];
  return titles.map((each) => withoutCluster(each, cluster)).find(Boolean) ?? name;
}

function contentOf({ cluster, objects, releases }: Application): string {
  const workloads = objects.filter(({ object }) => podTemplatesOf(object).length > 0);
  const main = workloads.length + releases.length > 0 ? workloads : objects;
  return [
    ...releases.map(({ name, namespace }) => [withoutCluster(name, cluster), namespace]),
    ...main.map(({ file, object: { kind, metadata } }) => [file, kind, metadata.name, metadata["namespace"]]),
  ]
    .toSorted()
    .join(" ");
}

function hasWorkloads({ objects, releases }: Application): boolean {
  return releases.length > 0 || objects.some(({ object }) => podTemplatesOf(object).length > 0);
}
