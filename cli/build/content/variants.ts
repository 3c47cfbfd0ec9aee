import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { differences } from "../../../shared/kubernetes/json-differences.ts";
import { formatRef, type Json, refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { Overlay } from "../../../shared/render/overlays.ts";
import type { ObjectFile } from "./manifests.ts";

/** Describes an object that some sites have in another form, or not at all. */
export interface Variant {
  sites: LabelSelector;
  /** This is the path of the object's file. */
  of: string;
  /**
   * This is the path of the file with the other form, or null if these sites do not have the
   * object.
   */
  path: string | null;
}

/** Holds the objects that a chart renders with one list of values files. */
export interface Rendering {
  /** This unique folder holds the rendering's files in the bundle. */
  folder: string;
  /** These selectors match the sites that get these objects. */
  selectors: readonly LabelSelector[];
  files: readonly ObjectFile[];
}

/**
 * Returns each object of any rendering once, followed by the objects' other forms. The other forms
 * stay whole objects until `variantsToPatches`, so that their images, Secrets and variables are
 * treated as in any other object.
 */
export function findVariants(renderings: readonly Rendering[]): { files: ObjectFile[]; variants: Variant[] } {
  const objects = [...(renderings[0]?.files ?? [])];
  for (const { folder, files } of renderings.slice(1)) {
    const known = new Set(objects.map(nameOf));
    const added = files.filter((file) => !known.has(nameOf(file)));
    objects.push(...added.map((file) => ({ ...file, path: `${folder}/${file.path}` })));
  }
  const forms: ObjectFile[] = [];
  const variants = renderings.flatMap(({ folder, selectors, files }) => {
    const byName = new Map(files.map((file) => [nameOf(file), file]));
    return objects.flatMap((object): Variant[] => {
      const form = files.includes(object) ? object : byName.get(nameOf(object));
      if (form === undefined) return selectors.map((sites) => ({ sites, of: object.path, path: null }));
      if (Buffer.compare(form.bytes, object.bytes) === 0) return [];
      const path = `${folder}/${form.path}`;
      forms.push({ ...form, path });
      return selectors.map((sites) => ({ sites, of: object.path, path }));
    });
  });
  return { files: [...objects, ...forms], variants };
}

/**
 * Replaces the other forms of objects with JSON patches, which agents of all versions can apply.
 */
export function variantsToPatches(
  files: readonly ObjectFile[],
  variants: readonly Variant[],
): { files: ObjectFile[]; overlays: Overlay[] } {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const patches = new Map<string, ObjectFile>();
  const overlays = variants.map(({ sites, of, path }): Overlay => {
    const patch = path ?? of.replace(/\.json$/, ".remove.json");
    const [file, form] = [byPath.get(of), path === null ? null : byPath.get(path)];
    // An encrypted Secret is not among the files. The manifest check reports its missing patch.
    if (file !== undefined && form !== undefined) patches.set(patch, patchFile(patch, file, form));
    return { sites, patch, type: "json" };
  });
  return { files: [...files.filter(({ path }) => !patches.has(path)), ...patches.values()], overlays };
}

function patchFile(path: string, file: ObjectFile, form: ObjectFile | null): ObjectFile {
  const { apiVersion, kind, metadata } = file.object;
  const { name, namespace } = metadata;
  const object = {
    apiVersion,
    kind,
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    patch: form === null ? [{ op: "remove", path: "" }] : operations(file.object, form.object),
  };
  return { path, object, bytes: Buffer.from(canonicalJson(object)), where: () => (form ?? file).where("") };
}

function operations(from: Json, to: Json): Json[] {
  const all = differences(from, to);
  const changes = all.flatMap(({ path, before, after }) =>
    after === undefined
      ? []
      : [{ op: before === undefined ? "add" : "replace", path: jsonPointer(path), value: after }],
  );
  // Entries are removed from the end, so that the indexes of the other list entries stay valid.
  const removed = all.filter(({ after }) => after === undefined).toReversed();
  return [...changes, ...removed.map(({ path }) => ({ op: "remove", path: jsonPointer(path) }))];
}

function nameOf({ object }: ObjectFile): string {
  return formatRef(refOf(object));
}
