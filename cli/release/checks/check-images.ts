import { existsSync } from "node:fs";
import { join } from "node:path";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError } from "../../../shared/errors.ts";
import { type JsonObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { imagesIn, pinnedDigest } from "../../../shared/render/images.ts";
import { podTemplatesOf } from "../../../shared/render/pod-template.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { isInScope } from "../../../shared/verify/bundle.ts";
import { askHub } from "../../agents/ask-hub.ts";
import { type SiteAgent, siteAgents } from "../../agents/site-agents.ts";
import { readBundleSource } from "../../build/bundle-source.ts";
import { combineErrors } from "../../build/error-list.ts";
import type { Harm } from "../../build/harms.ts";
import { readLock } from "../../build/images/lock-file.ts";
import { isExampleImage, RegistryClient } from "../../build/images/registry-client.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { type Image, ImagePlatforms } from "../../features/images/image-platforms.ts";
import type { MirrorOptions } from "../../features/images/version-images.ts";
import { readCommittedText } from "../../git/repository.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { readSiteRecord, readSiteRecords } from "../../sign/write-site-records.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { contentWith } from "../site-content.ts";

const ARCHITECTURE_LABEL = "kubernetes.io/arch";
const LISTED_SITES = 10;

/** An image, and the sites that would run it on nodes of one architecture. */
interface Use {
  image: Image;
  architecture: string;
  /** Only a warning needs all names, and finding them means reading all records. */
  sites(): Promise<string[]>;
  /** Is true if one of these sites runs the image already, which proves that it fits. */
  isRunning: boolean;
}

/**
 * Throws if an image cannot travel through the bundle's mirror, and warns if its registry refuses
 * it. Returns a harm for each image that lacks the architecture of a selected site. All this must
 * be known before anything is pushed. The images of a published version have travelled already, but
 * the version may now go to other sites.
 */
export async function checkImages(signing: SigningContext, plan: ReleasePlan, { to }: MirrorOptions): Promise<Harm[]> {
  const { context } = signing;
  const { draft, built } = plan;
  const { images } = built.manifest;
  if (images.length === 0) return [];
  const file = `${draft.path}/bundle.yaml`;
  const { imageMirror } = readBundleSource((await readCommittedText(draft, file)) ?? "", file);
  const registries = new RegistryClient(context.env);
  const platforms = new ImagePlatforms(registries);
  try {
    const locked = Object.values((await readLock(draft)).images);
    const uses = (await usesOf(signing, plan)).filter(({ image }) => !isExampleImage(image.ref));
    if (!plan.isPublished && imageMirror !== undefined && (imageMirror.hub !== false || to !== undefined)) {
      const fresh = images.filter(
        (image) =>
          !uses.some(
            (use) =>
              use.image === image && use.isRunning && imageMirror.platforms.includes(`linux/${use.architecture}`),
          ),
      );
      const errors = await Promise.all(fresh.map((image) => mirrorErrors(image, imageMirror.platforms, platforms)));
      if (errors.flat().length > 0) throw combineErrors(errors.flat());
    }
    const check = async (image: Image, own: readonly Use[]): Promise<Harm[]> => {
      const unproven = own.filter(({ isRunning }) => !isRunning);
      // Sites need no registry for an image in the mirror, and a digest by hand may need a login.
      const isPulled = imageMirror === undefined && locked.includes(image.digest);
      const refusals = isPulled ? await refusalWarnings(image, registries, draft.path) : [];
      context.printNotes("warning", refusals);
      if (refusals.length > 0) return [];
      return (await Promise.all(unproven.map((use) => platformHarms(use, platforms)))).flat();
    };
    const byImage = [...Map.groupBy(uses, ({ image }) => image)];
    return (await Promise.all(byImage.map(([image, own]) => check(image, own)))).flat();
  } finally {
    registries.close();
  }
}

/** An image that fits only some of the platforms can travel, and the other sites may not run it. */
async function mirrorErrors(image: Image, wanted: readonly string[], platforms: ImagePlatforms): Promise<AppError[]> {
  const errors = await Promise.all(wanted.map((platform) => platforms.mismatch(image, platform)));
  return errors.every((error) => error !== null) ? errors.slice(0, 1) : [];
}

/** This is no error, because sites that have the image can still take an urgent fix. */
async function refusalWarnings({ ref, digest }: Image, registries: RegistryClient, path: string): Promise<string[]> {
  try {
    await registries.requireDigest(ref, digest);
    return [];
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    if (error.code !== "not-found") return [`${ref} could not be checked: ${error.message}`];
    return [
      `${error.message}. If the sites get the same answer, the update fails wherever a node lacks the image. Make it available again, or run \`skerry bundle lock ${shellLine(path)}\` to take the tag's present digest`,
    ];
  }
}

async function platformHarms({ image, architecture, sites }: Use, platforms: ImagePlatforms): Promise<Harm[]> {
  const error = await platforms.mismatch(image, `linux/${architecture}`);
  if (error?.code !== "image") return [];
  return [
    {
      kind: "missing-platform",
      subject: `${image.ref.split("/").at(-1)}-${architecture}`,
      details: image.digest,
      message: `${error.message}. These sites have ${architecture} nodes, so the update would fail there: ${listFirst(await sites(), LISTED_SITES)}`,
      fix: error.fix ?? "",
      where: image.ref,
    },
  ];
}

async function usesOf({ context, checkout }: SigningContext, plan: ReleasePlan): Promise<Use[]> {
  const { name, built, before, reverted } = plan;
  const rollouts = plan.rollouts.filter((rollout) => !reverted.includes(rollout));
  const { folder } = checkout.repository;
  const isSelected = (record: SiteRecord): boolean =>
    record.retired !== true &&
    matchesAnyPattern(record.bundles, name) &&
    isInScope(built.manifest, record) &&
    rollouts.some(({ sites }) => matchesLabels(sites, record.labels));
  let selected: Promise<SiteRecord[]> | undefined;
  const readSelected = () => (selected ??= readSiteRecords(folder).then((all) => all.filter(isSelected)));
  if (!existsSync(join(folder, "sites"))) return [];
  // Only the hub knows the nodes, and what runs on them.
  const known = (await askHub(context, (hub) => siteAgents(hub, name))) || [];
  const nodesOf = new Map(known.map(({ id, architectures }) => [id, architectures]));
  const current = new Set(
    known.flatMap(({ id, committed }) => (committed && before?.digest.startsWith(committed) ? id : [])),
  );
  // Sites with the same overlays get the same images.
  const overlaysOf = ({ labels }: SiteRecord): string =>
    (built.manifest.overlays ?? []).map(({ sites }) => matchesLabels(sites, labels)).join();
  const records =
    known.length > 0 && built.manifest.overlays ? await readSelected() : await oneOfEachKind(folder, known, isSelected);
  return [...Map.groupBy(records, overlaysOf)].flatMap(([overlays, alike]) => {
    return [...new Set(alike.flatMap(({ id }) => nodesOf.get(id) ?? []))].flatMap((architecture) => {
      const hasNodes = ({ id }: SiteRecord): boolean => nodesOf.get(id)?.includes(architecture) === true;
      const group = alike.filter(hasNodes);
      const used = digestsAt(built, group[0], architecture);
      const running = digestsAt(
        before,
        group.find(({ id }) => current.has(id)),
        architecture,
      );
      const sites = async (): Promise<string[]> =>
        (await readSelected()).flatMap((record) =>
          hasNodes(record) && overlaysOf(record) === overlays ? record.id : [],
        );
      return built.manifest.images
        .filter(({ digest }) => used.includes(digest))
        .map((image) => ({ image, architecture, sites, isRunning: running.includes(image.digest) }));
    });
  });
}

/** Without overlays, a selected site stands for all that have the same nodes and version. */
async function oneOfEachKind(
  folder: string,
  sites: readonly SiteAgent[],
  isSelected: (record: SiteRecord) => boolean,
): Promise<SiteRecord[]> {
  const found = new Map<string, SiteRecord>();
  for (const { id, architectures, committed } of sites) {
    const kind = `${architectures} ${committed}`;
    if (found.has(kind)) continue;
    const record = await readSiteRecord(join(folder, "sites", `${id}.json`)).catch(() => null);
    if (record !== null && isSelected(record)) found.set(kind, record);
  }
  return [...found.values()];
}

/** Returns the images that a version runs at a site, on its nodes of one architecture. */
function digestsAt(version: BundleVersion | null, site: SiteRecord | undefined, architecture: string): string[] {
  if (version === null || site === undefined) return [];
  const { objects } = contentWith(version, (sites) => matchesLabels(sites, site.labels));
  const templates = [...objects.values()].flatMap(podTemplatesOf).filter(({ spec }) => mayRunOn(spec, architecture));
  return templates.flatMap(imagesIn).flatMap(({ image }) => pinnedDigest(image) ?? []);
}

/** The author of an affinity for architectures has thought of them already. */
function mayRunOn(spec: JsonObject, architecture: string): boolean {
  const selected = objectAt(spec, "nodeSelector")[ARCHITECTURE_LABEL] ?? architecture;
  return selected === architecture && !JSON.stringify(spec["affinity"] ?? {}).includes(ARCHITECTURE_LABEL);
}
