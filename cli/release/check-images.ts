import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import type { AppError } from "../../shared/errors.ts";
import { type JsonObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import { imagesIn, pinnedDigest } from "../../shared/render/images.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import { combineErrors } from "../build/error-list.ts";
import { readLock } from "../build/images/lock-file.ts";
import { RegistryClient } from "../build/images/registry-client.ts";
import { readCommittedText } from "../git/repository.ts";
import { type Image, ImagePlatforms } from "../images/image-platforms.ts";
import type { MirrorOptions } from "../images/version-images.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { askHub } from "./ask-hub.ts";
import type { ReleasePlan } from "./plan-release.ts";
import type { SigningContext } from "./signing-context.ts";
import { contentWith } from "./site-content.ts";

const ARCHITECTURE_LABEL = "kubernetes.io/arch";
const LISTED_SITES = 10;

/** An image, and the sites that would run it on nodes of one architecture. */
interface Use {
  image: Image;
  architecture: string;
  sites: string[];
}

/**
 * Throws if an image cannot travel through the bundle's mirror, and warns if an image lacks the
 * architecture of a selected site. Both must be known before anything is pushed. The images of a
 * published version have travelled already, but the version may now go to other sites.
 */
export async function checkImages(signing: SigningContext, plan: ReleasePlan, { to }: MirrorOptions): Promise<void> {
  const { context } = signing;
  const { draft, built } = plan;
  const { images } = built.manifest;
  if (images.length === 0) return;
  const file = `${draft.path}/bundle.yaml`;
  const { imageMirror } = readBundleSource((await readCommittedText(draft, file)) ?? "", file);
  const registries = new RegistryClient(context.env);
  const platforms = new ImagePlatforms(registries);
  try {
    if (!plan.isPublished && imageMirror !== undefined && (imageMirror.hub !== false || to !== undefined)) {
      const errors = await Promise.all(images.map((image) => mirrorErrors(image, imageMirror.platforms, platforms)));
      if (errors.flat().length > 0) throw combineErrors(errors.flat());
    }
    // People also write digests by hand because this machine cannot reach the registry. So the
    // registry of such an image is asked only about the less common architectures.
    const locked = Object.values((await readLock(draft)).images);
    const uses = (await usesOf(signing, plan)).filter(
      ({ image, architecture }) =>
        imageMirror !== undefined || locked.includes(image.digest) || architecture !== "amd64",
    );
    const warnings = await Promise.all(uses.map((use) => architectureWarnings(use, platforms)));
    context.printNotes("warning", warnings.flat());
  } finally {
    registries.close();
  }
}

/** An image that fits only some of the platforms can travel, and the other sites may not run it. */
async function mirrorErrors(image: Image, wanted: readonly string[], platforms: ImagePlatforms): Promise<AppError[]> {
  const errors = await Promise.all(wanted.map((platform) => platforms.mismatch(image, platform)));
  return errors.every((error) => error !== null) ? errors.slice(0, 1) : [];
}

async function architectureWarnings({ image, architecture, sites }: Use, platforms: ImagePlatforms): Promise<string[]> {
  const error = await platforms.mismatch(image, `linux/${architecture}`);
  if (error?.code !== "image") return [];
  return [
    `${image.ref}: ${error.message}. These sites have ${architecture} nodes, so the update will fail there: ${listFirst(sites, LISTED_SITES)}`,
  ];
}

async function usesOf({ context, checkout }: SigningContext, plan: ReleasePlan): Promise<Use[]> {
  const { name, built, wentBack } = plan;
  const rollouts = plan.rollouts.filter((rollout) => !wentBack.includes(rollout));
  const records = (await readSiteRecords(checkout.repository.folder)).filter(
    (record) =>
      record.retired !== true &&
      matchesAnyPattern(record.bundles, name) &&
      isInScope(built.manifest, record) &&
      rollouts.some(({ sites }) => matchesLabels(sites, record.labels)),
  );
  if (records.length === 0) return [];
  const nodesOf = await architecturesOfSites(context);
  // Sites with the same overlays get the same images.
  const overlaysOf = ({ labels }: SiteRecord): string =>
    (built.manifest.overlays ?? []).map(({ sites }) => matchesLabels(sites, labels)).join();
  return [...Map.groupBy(records, overlaysOf).values()].flatMap((alike) => {
    const { objects } = contentWith(built, (sites) => matchesLabels(sites, alike[0]?.labels ?? {}));
    const templates = [...objects.values()].flatMap(podTemplatesOf);
    return [...new Set(alike.flatMap(({ id }) => nodesOf.get(id) ?? []))].flatMap((architecture) => {
      const sites = alike.filter(({ id }) => nodesOf.get(id)?.includes(architecture)).map(({ id }) => id);
      const used = templates.filter(({ spec }) => mayRunOn(spec, architecture)).flatMap(imagesIn);
      return built.manifest.images
        .filter(({ digest }) => used.some(({ image }) => pinnedDigest(image) === digest))
        .map((image) => ({ image, architecture, sites }));
    });
  });
}

/** Only the hub knows the nodes. The result is empty if it cannot be asked. */
async function architecturesOfSites(context: SigningContext["context"]): Promise<Map<string, string[]>> {
  const sites = (await askHub(context, async (hub) => (await hub.sites()).sites)) || [];
  return new Map(sites.map(({ id, facts }) => [id, (facts?.nodes ?? []).flatMap((node) => node.architecture || [])]));
}

/** The author of an affinity for architectures has thought of them already. */
function mayRunOn(spec: JsonObject, architecture: string): boolean {
  const selected = objectAt(spec, "nodeSelector")[ARCHITECTURE_LABEL] ?? architecture;
  return selected === architecture && !JSON.stringify(spec["affinity"] ?? {}).includes(ARCHITECTURE_LABEL);
}
