import { posix } from "node:path";
import * as z from "zod/mini";
import type { AppError } from "../../../../shared/errors.ts";
import { objectAt, objectsAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import type { OldObject } from "../application.ts";
import { cached } from "../cached.ts";
import { finding, gap, SAVE_FROM_CLUSTER } from "../findings.ts";
import { unsealObject } from "../old/encrypted.ts";
import { isWithin, pathOf, withParents } from "../old/files.ts";
import type { OldRepository } from "../old/repository.ts";

export const FLUX_NAMESPACE = "flux-system";

export const reference = z.object({ kind: z.string(), name: z.string(), namespace: z.optional(z.string()) });
export const dependsOn = z.array(z.omit(reference, { kind: true }));
const texts = z.record(z.string(), z.string());
export const commonMetadata = z.partial(z.object({ labels: texts, annotations: texts }));

type Reference = z.infer<typeof reference>;

/** Returns `Kind namespace/name`. A reference without a namespace has that of its object. */
export function idOf(from: OldObject, { kind, name, namespace }: Reference = refOf(from.object)): string {
  return `${kind} ${namespace || refOf(from.object).namespace || FLUX_NAMESPACE}/${name}`;
}

/** Holds the objects that Flux has applied so far, in which its controllers look up references. */
export class Cluster {
  readonly old: OldRepository;
  readonly name: string;
  /** Holds the ids of the objects from which Flux itself reads variables, values or addresses. */
  readonly readByFlux = new Set<string>();
  readonly #objects = new Map<string, OldObject>();

  /** `name` is empty if the repository has only one cluster. */
  constructor(old: OldRepository, name = "") {
    this.name = name;
    this.old = old;
  }

  apply(objects: readonly OldObject[]): void {
    for (const each of objects) this.#objects.set(idOf(each), each);
  }

  has(id: string): boolean {
    return this.#objects.has(id);
  }

  /** People apply some files by hand before Flux starts, so all other files are searched, too. */
  async find(from: OldObject, wanted: Reference): Promise<OldObject | undefined> {
    const id = idOf(from, wanted);
    if (!this.has(id) && !this.readByFlux.has(id)) {
      const found = this.#written(
        wanted.kind,
        (each) =>
          idOf(from, { ...refOf(each.object), namespace: refOf(each.object).namespace || wanted.namespace }) === id,
      );
      if (found !== undefined) {
        const message = `no Kustomization applies this ${wanted.kind}, but Flux refers to it, so the import has used it`;
        const note = gap(`the ${id}`, found, message, "check that the clusters have the same one");
        const notes = wanted.kind.endsWith("Repository") ? [] : [note];
        this.#objects.set(id, { ...found, notes, object: await unsealObject(this.old, found.object, found) });
      }
    }
    this.readByFlux.add(id);
    return this.#objects.get(id);
  }

  async require(from: OldObject, wanted: Reference): Promise<OldObject> {
    const found = await this.find(from, wanted);
    if (found !== undefined) return found;
    const how = wanted.kind === "Secret" ? ", and encrypt it with sops" : "";
    throw finding(from, `the checkout does not have the ${idOf(from, wanted)}`, SAVE_FROM_CLUSTER + how);
  }

  /** Returns the top folder of a source, a folder in it, and the patterns that Flux ignores. */
  async folderOf(
    from: OldObject,
    source: Reference,
    path: string,
    notes: AppError[],
  ): Promise<{ top: string; folder: string; ignore: string }> {
    const { files, sources } = this.old;
    const unknown = (why: string): number =>
      notes.push(gap(`the files of the ${idOf(from, source)}`, from, `the ${idOf(from, source)} ${why}`));
    if (source.kind === "ExternalArtifact") {
      unknown("may have other files than the folder that the import has read");
      return this.folderOf(from, ...this.#copiedFrom(from, source, path), notes);
    }
    const isHere = files.below(pathOf(path)).length > 0;
    const found = await (isHere || source.name === FLUX_NAMESPACE
      ? this.find(from, source)
      : this.require(from, source));
    const { url, ref, ignore = "", ...others } = objectAt(found?.object ?? {}, "spec");
    const { commit, name, semver, tag, branch } = objectAt({ ref: ref ?? null }, "ref");
    const git = { url: String(url), revision: String(commit ?? name ?? semver ?? tag ?? branch ?? ""), path };
    const isGit = found !== undefined && source.kind === "GitRepository";
    if (!isGit && found !== undefined && !(isHere && source.name === FLUX_NAMESPACE)) {
      const fix = "save its files in the checkout, and let sourceRef name the checkout's GitRepository";
      throw finding(from, `the import does not read files from the ${idOf(from, source)}`, fix);
    }
    // `flux bootstrap` gives this name to the repository that has the cluster's own files.
    if (!isGit && (source.kind !== "GitRepository" || source.name !== FLUX_NAMESPACE))
      unknown("may have other files than the checkout, which the import has read in its place");
    for (const key of ["include", "sparseCheckout", "suspend"].filter((each) => others[each]))
      unknown(`has the setting spec.${key}, which the import does not follow`);
    if (isGit && source.name === FLUX_NAMESPACE) {
      sources.recognize([git]);
      // The clusters of a fleet may follow different branches, and only one can be checked out.
      const top = this.name !== "" ? await sources.otherBranch(git.revision) : null;
      if (top !== null) return { top, folder: pathOf(top, path), ignore: String(ignore) };
      await sources.requireRevision(git.revision, found, notes);
    }
    const top = isGit && source.name !== FLUX_NAMESPACE ? await sources.topOf(git, from, notes) : ".";
    return { top, folder: pathOf(top, path), ignore: String(ignore) };
  }

  /** Returns the source and path from which an ArtifactGenerator copies a folder. */
  #copiedFrom(from: OldObject, { name }: Reference, path: string): [Reference, string] {
    const artifactOf = (each?: OldObject) =>
      objectsAt(objectAt(each?.object ?? {}, "spec"), "artifacts").find((one) => one["name"] === name);
    const generator = this.#written("ArtifactGenerator", (each) => artifactOf(each) !== undefined);
    for (const copy of objectsAt(artifactOf(generator) ?? {}, "copy").toReversed()) {
      const [, alias, folder = ""] = /^@([^/]+)\/([^*]*)\*\*$/.exec(String(copy["from"])) ?? [];
      const to = pathOf(String(copy["to"]).replace("@artifact", ""));
      const source = reference.safeParse(
        objectsAt(objectAt(generator?.object ?? {}, "spec"), "sources").find((each) => each["alias"] === alias),
      ).data;
      if (source?.kind === "GitRepository" && isWithin(pathOf(path), to))
        return [source, pathOf(folder, posix.relative(to, pathOf(path)))];
    }
    throw finding(
      from,
      `no ArtifactGenerator copies a whole folder to ${path}`,
      "let sourceRef name the GitRepository",
    );
  }

  /**
   * Returns nothing if several files match, unless only one of them is in the folder of this
   * cluster or in the user's. A file of another cluster never matches, because it has that
   * cluster's values.
   */
  #written(kind: string, matches: (each: OldObject) => boolean): OldObject | undefined {
    const { files, entry, clusterFolders } = this.old;
    const names = new Set(clusterFolders.values());
    const ownerOf = (file: string): string | undefined =>
      withParents(file).flatMap((path) => clusterFolders.get(path) ?? [])[0] ??
      file.split(/[/.]/).findLast((part) => names.has(part));
    const all = files.search(new RegExp(`kind: ${kind.replaceAll(/\W/g, "")}\\b`));
    const byOwner = cached(this.old.filesByCluster, kind, () => Map.groupBy(all, ownerOf));
    const [own = [], shared = []] = [this.name, undefined].map((owner) =>
      byOwner
        .get(owner)
        ?.flatMap((file) => files.objects(file))
        .filter((each) => each.object.kind === kind && matches(each)),
    );
    return [own, shared.filter(({ file }) => isWithin(file, entry)), shared].find((some) => some.length === 1)?.[0];
  }
}
