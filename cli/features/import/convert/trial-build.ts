/** This file builds a draft as a release would, and renders it with the code of the sites. */
import { posix } from "node:path";
import { matchesLabels } from "../../../../shared/contract/documents/label-selector.ts";
import type { Delegation, RootDocument } from "../../../../shared/contract/documents/root.ts";
import type { KubeObject } from "../../../../shared/kubernetes/kube-object.ts";
import { applyOverlays } from "../../../../shared/render/overlays.ts";
import { renderObject } from "../../../../shared/render/render.ts";
import { allVariables } from "../../../../shared/render/secret-variables.ts";
import { tryBuild } from "../../../build/build-bundle.ts";
import { MissingRights } from "../../../build/checks/missing-rights.ts";
import { neededRights } from "../../../build/checks/needed-rights.ts";
import { combineErrors } from "../../../build/error-list.ts";
import { PLACEHOLDER_DIGEST, unpinnedImages } from "../../../build/images/lock-file.ts";
import { namespacesOf } from "../../../checkout/extend-root.ts";
import type { Repository } from "../../../git/repository.ts";
import { writeTree } from "../../../git/write-commit.ts";
import { type Draft, filesOf } from "./draft.ts";
import { asFile } from "./installed.ts";
import { clusterScopedKinds } from "./scope.ts";

/** `repository` is an empty one, so that the fleet's own repository gets no trace of a draft. */
export interface Trial {
  repository: Repository;
  root: RootDocument;
}

export interface Rights {
  delegation: Delegation;
  needsDelegate: boolean;
}

export function rightsFor(name: string, objects: readonly KubeObject[]): Rights {
  const first = {
    pattern: name,
    keys: [],
    threshold: 1,
    epoch: 1,
    namespaces: namespacesOf(objects.map(asFile)),
    kinds: ["*"],
  };
  const needed = neededRights(name, first, objects.map(asFile), clusterScopedKinds(objects));
  return { delegation: needed?.delegation ?? first, needsDelegate: needed !== null };
}

/**
 * Returns a function that renders the objects of a site, with a stand-in for each value that the
 * import does not know. The images of `expected` get a placeholder digest, so that the import needs
 * no registry.
 */
export async function buildDraft(
  { repository, root }: Trial,
  draft: Draft,
  delegation: Delegation,
  expected: readonly KubeObject[],
): Promise<(cluster: string) => KubeObject[]> {
  const images = Object.fromEntries(
    unpinnedImages(expected.map(asFile)).map(({ image }) => [image, PLACEHOLDER_DIGEST]),
  );
  const path = `bundles/${draft.name}`;
  const { folder } = repository;
  const blobs = [...filesOf(draft, { images })].map(([file, content]) => ({
    path: posix.join(path, file),
    bytes: Buffer.from(content),
  }));
  const treeish = await writeTree(folder, blobs);
  const noHistory = async () => ({ head: null, versions: [], archived: [], reserved: [] });
  const { built, faults } = await tryBuild(
    repository,
    { folder, treeish, path },
    { ...root, bundles: [delegation] },
    noHistory,
  );
  if (built === null)
    throw combineErrors(
      faults.flatMap((fault) => (fault instanceof MissingRights ? [...fault.reasons.values()].flat() : fault)),
    );
  const { overlays = [], variables, secretVariables } = built.manifest;
  const declared = Object.entries(allVariables(variables, secretVariables));
  return (cluster) => {
    const site = draft.sites.get(cluster);
    const values = new Map(
      declared.map(([name, each]) => [
        name,
        site?.values.get(name) ?? each.default ?? site?.variables.get(name)?.standIn ?? "",
      ]),
    );
    const selected = overlays.filter(({ sites }) => matchesLabels(sites, site?.labels ?? {}));
    return applyOverlays(built.sources, overlays, selected).map((file) =>
      renderObject(file.object, values, draft.name, file.path),
    );
  };
}
