import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { isCustomKind } from "../../../shared/kubernetes/health-checked-kinds.ts";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { pinnedDigest } from "../../../shared/render/images.ts";
import type { RenderedFile } from "../../../shared/render/render.ts";
import { type BundleDraft, renderForBuild } from "../../../shared/render/render-for-build.ts";
import { withDetails } from "../../error-details.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import { pullPolicyHarms } from "../content/pull-policy.ts";
import type { Harm } from "../harms.ts";
import { type FoundImage, otherImages, pinnableImages } from "../images/custom-images.ts";
import { schemaCheck } from "../schema/object-check.ts";
import type { Validator } from "../schema/validator.ts";
import { checkedServiceErrors } from "./health-checks.ts";
import { type NeededRights, neededRights } from "./needed-rights.ts";

type Draft = BundleDraft & {
  manifest: Pick<BundleManifest, "health" | "drift">;
  files: readonly ObjectFile[];
  clusterScoped?: readonly string[];
};

interface Checked {
  images: BundleManifest["images"];
  faults: AppError[];
  warnings: string[];
  harms: Harm[];
}

/**
 * Renders the bundle, and checks the objects as the sites and Kubernetes do. Refusals that a wider
 * delegation would end are reported in `needed` instead of among the errors.
 */
export function checkRenderedObjects(
  bundle: Draft,
  validator: Validator,
  where: (pointer: string) => string,
): Checked & { needed: NeededRights | null } {
  const objects: RenderedFile[] = [];
  const checked = checkUnderDelegation(bundle, validator, where, objects);
  const isRefused = checked.faults.some(({ code }) => code === "privilege");
  const needed = isRefused
    ? neededRights(bundle.manifest.name, bundle.delegation, objects, bundle.clusterScoped)
    : null;
  if (needed === null) return { ...checked, needed };
  const { delegation } = needed;
  const atSource = (error: AppError) => atSourceLine(error, bundle.files, where);
  const reasons = new Map([...needed.reasons].map(([right, refusals]) => [right, refusals.map(atSource)]));
  return { ...checkUnderDelegation({ ...bundle, delegation }, validator, where), needed: { delegation, reasons } };
}

/** Every rendered form of every object is added to `objects`. */
function checkUnderDelegation(
  bundle: Draft,
  validator: Validator,
  where: (pointer: string) => string,
  objects: RenderedFile[] = [],
): Checked {
  const atSource = (error: AppError) => atSourceLine(error, bundle.files, where);
  try {
    const { check, warnings } = schemaCheck(validator, bundle.delegation);
    const others = new Map<RenderedFile, FoundImage[]>();
    const { images, refusals } = renderForBuild(bundle, (rendered, sampled) => {
      objects.push(rendered);
      others.set(rendered, otherImages(rendered.object));
      return [...check(rendered, sampled), ...checkedServiceErrors(bundle.manifest.health, rendered.object)];
    });
    const sources: readonly ObjectFile[] = bundle.files;
    for (const [rendered, found] of others) {
      const isOfChart = sources.some(({ path, release }) => path === rendered.path && release !== undefined);
      warnings.push(...unpinnedImageWarnings(rendered, found, images, isOfChart));
    }
    const lines = warnings.map(atSource).map((warning) => `${warning.where}: ${warning.message}`);
    const otherNames = [...others.values()].flat().map(({ image }) => image);
    const all = new Set([...images, ...otherNames.filter((image) => pinnedDigest(image) !== null)]);
    return {
      images: [...all].toSorted().map(imageEntry),
      faults: refusals.map(atSource),
      warnings: [...new Set(lines)],
      harms: objects
        .flatMap((rendered) => pullPolicyHarms(rendered, bundle.manifest.drift.ignore))
        .map((harm) => ({
          ...harm,
          where: atSource(new AppError("image", harm.message, { where: harm.where })).where,
        })),
    };
  } catch (error) {
    throw error instanceof AppError ? atSource(error) : error;
  }
}

/**
 * A site refuses a container without a digest, but does not know where else an image may appear.
 * The build warns about those other places. It is silent about a setting in a ConfigMap, or in the
 * containers of a chart: such an image is often never started, and only its author can pin it.
 */
function unpinnedImageWarnings(
  { path: file, file: source, object }: RenderedFile,
  others: readonly FoundImage[],
  pinned: readonly string[],
  isOfChart: boolean,
): AppError[] {
  const lockable = new Set(pinnableImages(source).map(({ path }) => path));
  const isSetting = object.kind === "ConfigMap" || (isOfChart && !isCustomKind(object.apiVersion));
  const unpinned = others.filter(({ image }) => pinnedDigest(image) === null);
  return unpinned.flatMap(({ path, image }) => {
    const fix = lockable.has(path)
      ? "run `skerry bundle lock`"
      : "write repository:tag@sha256:..., if the program that reads it accepts a digest";
    const twin = pinned.find((other) => other.startsWith(`${image}@`));
    if (isSetting && twin === undefined) return [];
    const difference = twin === undefined ? "" : `, and this text differs from ${twin} of a container`;
    const message = `image ${image} is not pinned by digest, so sites may run different content${difference}; ${fix}`;
    return new AppError("image", message, { where: `files/${file} ${formatRef(refOf(object))} ${path}` });
  });
}

/** At this point, every image has a digest. */
function imageEntry(image: string): BundleManifest["images"][number] {
  return { ref: image.slice(0, image.indexOf("@")), digest: pinnedDigest(image) ?? "" };
}

/**
 * Translates a location in the built bundle, such as `files/<path> <object> <pointer>` or
 * `bundle.json <pointer>`, to the location in the source.
 */
export function atSourceLine(
  error: AppError,
  files: readonly ObjectFile[],
  where: (pointer: string) => string,
): AppError {
  const [start = "", ...rest] = (error.where ?? "").split(" ");
  const last = rest.at(-1) ?? "";
  const pointer = last.startsWith("/") ? last : "";
  const file = files.find(({ path }) => start === `files/${path}`);
  if (file === undefined && start !== "bundle.json") return error;
  const message = files.reduce((text, { path, where }) => text.replaceAll(`files/${path}`, where("")), error.message);
  return withDetails(error, { message, where: file === undefined ? where(pointer) : locationIn(file, pointer) });
}
