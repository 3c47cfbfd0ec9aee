import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import type { LabelSelector } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef, identityOf, type Json, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { actionOfFile } from "../../shared/render/action-jobs.ts";
import { redactSecret } from "../../shared/render/encrypted-secret.ts";
import { type BundleFiles, type Overlay, overlayApplier } from "../../shared/render/overlays.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";

/** Describes a version as the sites of one overlay get it, before their values are filled in. */
export interface Content {
  objects: ReadonlyMap<string, KubeObject>;
  /** The returned text differs if the value differs, or if the default of a variable in it does. */
  textOf(value: Json): string;
}

const ALL_SITES = stringifySorted({});

/** Several checks read the same version, which may have an overlay for each site. */
const readers = new WeakMap<BundleVersion, ContentReader>();

/** Returns both versions for the sites without an overlay, and for the sites of each overlay. */
export function contentPairs(first: BundleVersion, second: BundleVersion): [Content, Content][] {
  const [one, other] = [readerOf(first), readerOf(second)];
  const selectors = new Set([ALL_SITES, ...one.selectors(), ...other.selectors()]);
  return [...selectors].map((selector) => [one.contentFor(selector), other.contentFor(selector)]);
}

export interface ObjectChange {
  former: KubeObject;
  object: KubeObject;
  old: Content;
  next: Content;
}

/** Pairs the objects that both versions have. A pair that several overlays share comes once. */
export function objectChanges(before: BundleVersion, after: BundleVersion): ObjectChange[] {
  const seen = new Map<KubeObject, Set<KubeObject>>();
  return contentPairs(before, after).flatMap(([old, next]) =>
    [...next.objects].flatMap(([name, object]) => {
      const former = old.objects.get(name);
      const formers = seen.getOrInsertComputed(object, () => new Set());
      if (former === undefined || formers.has(former)) return [];
      formers.add(former);
      return { former, object, old, next };
    }),
  );
}

/** Returns the objects that all sites get, by `identityOf`. */
export function objectsByIdentity(version: BundleVersion | null): ReadonlyMap<string, KubeObject> {
  const objects = version === null ? [] : [...contentOf(version, {}).objects.values()];
  return new Map(objects.map((object) => [identityOf(refOf(object)), object]));
}

export function contentOf(version: BundleVersion, selector: LabelSelector): Content {
  return readerOf(version).contentFor(stringifySorted(selector));
}

/** Applies the overlays whose selectors `isSelected` accepts. */
export function contentWith(version: BundleVersion, isSelected: (sites: LabelSelector) => boolean): Content {
  return readerOf(version).contentIf(isSelected);
}

function readerOf(version: BundleVersion): ContentReader {
  return readers.getOrInsertComputed(version, () => new ContentReader(version));
}

/** Parses the files of a version once. It takes a selector as its canonical JSON. */
class ContentReader {
  readonly #manifest: BundleVersion["manifest"];
  readonly #apply: (overlays: readonly Overlay[]) => BundleFiles;
  /** Has the overlays of each selector, with their positions in the manifest. */
  readonly #overlays: ReadonlyMap<string, [number, Overlay][]>;
  readonly #contents = new Map<string, Content>();
  readonly #combinations = new Map<string, Content>();
  readonly #names = new WeakMap<KubeObject, string>();
  readonly #texts = new WeakMap<object, string>();

  constructor({ manifest, files }: BundleVersion) {
    const { overlays = [], secrets = [] } = manifest;
    const parsed = files.map(({ path, bytes }) => {
      const object = JSON.parse(Buffer.from(bytes).toString()) as KubeObject;
      return { path, object: secrets.includes(path) ? redactSecret(object, path) : object };
    });
    this.#manifest = manifest;
    this.#apply = overlayApplier(parsed, overlays);
    this.#overlays = Map.groupBy(overlays.entries(), ([, { sites }]) => stringifySorted(sites));
  }

  selectors(): Iterable<string> {
    return this.#overlays.keys();
  }

  contentFor(selector: string): Content {
    const known = this.#overlays.has(selector) ? selector : ALL_SITES;
    return this.#contents.getOrInsertComputed(known, () => {
      const entries = [...new Set([ALL_SITES, known])].flatMap((each) => this.#overlays.get(each) ?? []);
      return this.#contentWith(entries.toSorted(([a], [b]) => a - b).map(([, overlay]) => overlay));
    });
  }

  /** Thousands of sites have only a few combinations of overlays. */
  contentIf(isSelected: (sites: LabelSelector) => boolean): Content {
    const { overlays = [] } = this.#manifest;
    const selected = [...overlays.entries()].filter(([, { sites }]) => isSelected(sites));
    const key = selected.map(([index]) => index).join();
    return this.#combinations.getOrInsertComputed(key, () => this.#contentWith(selected.map(([, overlay]) => overlay)));
  }

  #contentWith(overlays: readonly Overlay[]): Content {
    const textOf = (value: Json): string => this.#textOf(value);
    try {
      const patched = this.#apply(overlays).filter(
        ({ path }) => actionOfFile(this.#manifest.actions, path) === undefined,
      );
      return { objects: new Map(patched.map(({ object }) => [this.#nameOf(object), object])), textOf };
    } catch (error) {
      // A patch may depend on another overlay that its sites always have.
      if (error instanceof AppError) return { objects: new Map(), textOf };
      throw error;
    }
  }

  #nameOf(object: KubeObject): string {
    return this.#names.getOrInsertComputed(object, () => formatRef(refOf(object)));
  }

  #textOf(value: Json): string {
    const { variables = {} } = this.#manifest;
    const withDefaults = (): string =>
      stringifySorted(value).replaceAll(
        /\$\{(\w+)\}/g,
        (text, name: string) => text + (variables[name]?.default ?? ""),
      );
    return typeof value === "object" && value !== null
      ? this.#texts.getOrInsertComputed(value, withDefaults)
      : withDefaults();
  }
}
