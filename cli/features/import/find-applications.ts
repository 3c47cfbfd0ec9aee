/** This file finds the applications of all clusters in the user's folder. */
import type { Labels } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { combineErrors } from "../../build/error-list.ts";
import type { Application } from "./application.ts";
import { argoApplications } from "./argo/applications.ts";
import { isLocal, LOCAL_CLUSTER, SECRET_TYPE } from "./argo/cluster-list.ts";
import { finding } from "./findings.ts";
import { compareClusters, shortNames } from "./fleet/cluster-folders.ts";
import { environmentsOf, namesOf, withEnvironments } from "./fleet/environments.ts";
import { withSharedNames } from "./fleet/same-applications.ts";
import { fluxApplications } from "./flux/applications.ts";
import { notesOnRancherFleet, RANCHER_FLEET_FIX } from "./old/rancher-fleet.ts";
import type { OldRepository } from "./old/repository.ts";
import { withBundleNames } from "./select.ts";

export interface Found {
  /** Applications with the same name become one bundle. */
  applications: Application[];
  /** Maps the clusters to their labels in Argo CD. It is empty if there is only one cluster. */
  clusters: Map<string, Labels>;
}

export async function findApplications(old: OldRepository, path: string, names: readonly string[]): Promise<Found> {
  const all = [...(await fluxApplications(old)), ...(await argoApplications(old, names))];
  const { found = [], empty = [] } = Object.groupBy(all, ({ objects, releases, problems }) =>
    objects.some((each) => !each.isOnlyForFlux) || releases.length + problems.length > 0 ? "found" : "empty",
  );
  for (const { notes, objects } of empty) {
    const message = "an object is left out, because only Flux reads it";
    old.notes.push(...notes, ...objects.map((each) => finding(each, message, "check that you can do without it")));
  }
  const ofRancher = notesOnRancherFleet(old);
  old.notes.push(...ofRancher);
  if (found.length > 0) return inClusters(old, found, new Set(all.map(({ cluster }) => cluster)).size > 1);
  if (ofRancher[0] !== undefined && ofRancher.length === old.notes.length) {
    const message = "this is a repository of Rancher Fleet, and the import converts only those of Flux and Argo CD";
    throw new AppError("not-found", message, { where: ofRancher[0].where, fix: RANCHER_FLEET_FIX });
  }
  const fix =
    "name the top of the checkout, or the folder or chart that has a cluster's first Kustomization or Application";
  const error = new AppError("not-found", "Flux or Argo CD installs no application from here", { where: path, fix });
  const { malformed = [], others = [] } = Object.groupBy(old.notes, ({ code }) =>
    code === "malformed" ? code : "others",
  );
  // What was left out is often the reason, so each kind gets one example.
  throw combineErrors([...malformed, error, ...new Map(others.map((note) => [note.fix, note])).values()]);
}

function inClusters(old: OldRepository, found: readonly Application[], hasFolders: boolean): Found {
  const { argoClusters } = old;
  const local = argoClusters.find(isLocal)?.name || LOCAL_CLUSTER;
  const names = shortNames([local, ...found.flatMap(({ target }) => target ?? [])]);
  const byCluster = Map.groupBy(found, ({ cluster, target }) =>
    target === undefined && cluster !== "" ? cluster : (names.get(target ?? local) ?? ""),
  );
  if (byCluster.size === 1 && !hasFolders && argoClusters.length <= 1) {
    for (const each of found.filter(({ target }) => target !== undefined)) {
      const message = `${each.tool} installs this in the cluster ${[...byCluster.keys()]}, but the rollout selects all sites that have the bundle`;
      each.notes.push(finding(each, message, "choose the sites with `skerry bundle add --selector`"));
    }
    return { applications: withBundleNames(found.map((each) => ({ ...each, cluster: "" }))), clusters: new Map() };
  }
  const labels = new Map(
    argoClusters.map((each) => {
      const { [SECRET_TYPE]: _, ...own } = each.labels;
      return [names.get(each.name), own];
    }),
  );
  const sorted = [...byCluster].toSorted(([a], [b]) => compareClusters(a, b));
  old.environments = environmentsOf(
    new Map(sorted.map(([cluster, own]) => [cluster, namesOf(old, cluster, labels.get(cluster) ?? {}, own)])),
  );
  const named = sorted.flatMap(([cluster, own]) => withBundleNames(own.map((each) => ({ ...each, cluster }))));
  return {
    applications: withEnvironments(old, withSharedNames(named)),
    clusters: new Map(sorted.map(([cluster]) => [cluster, labels.get(cluster) ?? {}])),
  };
}
