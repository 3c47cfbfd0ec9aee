/** This file checks that the sites can get the images of a version, and can run them. */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { AppError } from "../../shared/errors.ts";
import { type JsonObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { imagesIn, pinnedDigest } from "../../shared/render/images.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import { shellLine } from "../../shared/shell-line.ts";
import type { Harm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { CheckFacts, HubFacts, ImageFacts } from "./check-facts.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { isNewToRollouts, listSites, rolloutsWithVersion, selectedSites } from "./selected-sites.ts";
import { contentWith } from "./site-content.ts";
import type { VersionToCheck } from "./version-to-check.ts";

const ARCHITECTURE_LABEL = "kubernetes.io/arch";

type Image = BundleManifest["images"][number];

/** Holds an image, and the sites that would run it on nodes of one platform. */
export interface ImageUse {
  image: Image;
  platform: string;
  sites: readonly SiteRecord[];
  /** Is true if one of these sites runs the image already, which proves that it fits. */
  isRunning: boolean;
}

export function checkImages(version: VersionToCheck, { hub, images }: CheckFacts): Findings {
  const { after } = version;
  const uses = images.mismatches.size === 0 ? [] : imageUses(version, hub.agents);
  const found = after.manifest.images.map((image): Findings => {
    const refusal = images.refused.get(image.digest);
    if (refusal !== undefined) return refusedImage(image, refusal, after);
    const errors = mirrorErrors(image, images);
    if (errors.length > 0) return { errors };
    return { harms: uses.filter((use) => use.image === image).flatMap((use) => platformHarms(use, images)) };
  });
  const isOpen = hub.agents === null && hasNewImage(version, images) && hasSites(version);
  return mergeFindings([...found, isOpen ? { forHub: ["whether the new images fit the nodes of the sites"] } : {}]);
}

export function hasSites(version: VersionToCheck): boolean {
  return selectedSites(version, rolloutsWithVersion(version)).length > 0;
}

function hasNewImage(version: VersionToCheck, { digests }: ImageFacts): boolean {
  const known = new Set(version.baseline.stable?.manifest.images.map(({ digest }) => digest));
  return isNewToRollouts(version) && digests.some((digest) => !known.has(digest));
}

/** An image that fits only some of the platforms can travel, and the other sites may not run it. */
function mirrorErrors({ digest }: Image, { mirrored, mismatches }: ImageFacts): AppError[] {
  const errors = (mirrored ?? []).map((platform) => mismatches.get(`${digest} ${platform}`));
  return errors.every((error) => error !== undefined) ? errors.slice(0, 1) : [];
}

function refusedImage({ ref, digest }: Image, error: AppError, { manifest }: BundleVersion): Findings {
  if (error.code !== "not-found") return { notChecked: [`whether the registry still has ${ref}: ${error.message}`] };
  const message = `${error.message}, so the version would fail at each site whose node lacks the image, such as a new one`;
  const fix = `make it available again, or run \`skerry bundle lock ${shellLine(manifest.source.path)}\` to take the tag's present digest`;
  return { harms: [{ kind: "missing-image", subject: ref.split("/").at(-1) ?? ref, details: digest, message, fix }] };
}

function platformHarms({ image, platform, sites, isRunning }: ImageUse, { mismatches }: ImageFacts): Harm[] {
  const error = mismatches.get(`${image.digest} ${platform}`);
  if (isRunning || error?.code !== "image") return [];
  const architecture = platform.slice("linux/".length);
  return [
    {
      kind: "missing-platform",
      subject: `${image.ref.split("/").at(-1)}-${architecture}`,
      details: image.digest,
      message: `${error.message}. These sites have ${architecture} nodes, so the update would fail there: ${listSites(sites)}`,
      fix: error.fix ?? "",
      where: image.ref,
    },
  ];
}

/** Only the hub knows the nodes, and what runs on them. */
export function imageUses(version: VersionToCheck, agents: HubFacts["agents"]): ImageUse[] {
  const { after } = version;
  const known = new Map(agents?.map((agent) => [agent.id, agent]));
  const nodesOf = ({ id }: SiteRecord): readonly string[] => known.get(id)?.architectures ?? [];
  // Sites with the same overlays get the same images.
  const overlaysOf = ({ labels }: SiteRecord): string =>
    (after.manifest.overlays ?? []).map(({ sites }) => matchesLabels(sites, labels)).join();
  const groups = Map.groupBy(selectedSites(version, rolloutsWithVersion(version)), overlaysOf);
  return [...groups.values()].flatMap((alike) =>
    [...new Set(alike.flatMap(nodesOf))].flatMap((architecture) => {
      const sites = alike.filter((site) => nodesOf(site).includes(architecture));
      const used = digestsAt(after, sites[0], architecture);
      const running = new Set(
        [...Map.groupBy(sites, ({ id }) => known.get(id)?.committed)].flatMap(([digest, [site]]) =>
          digestsAt(versionWithDigest(version, digest), site, architecture),
        ),
      );
      return after.manifest.images
        .filter(({ digest }) => used.includes(digest))
        .map((image) => ({
          image,
          platform: `linux/${architecture}`,
          sites,
          isRunning: running.has(image.digest),
        }));
    }),
  );
}

function versionWithDigest({ history, baseline }: VersionToCheck, short?: string | null): BundleVersion | undefined {
  const published = short ? history.versions.find(({ digest }) => digest.startsWith(short)) : undefined;
  const known = [baseline.stable, baseline.named, ...baseline.others.map(({ content }) => content)];
  return known.filter((each) => each !== null).find(({ manifest }) => manifest.version === published?.manifest.version);
}

/** Returns the images that a version runs at a site, on its nodes of one architecture. */
function digestsAt(version: BundleVersion | undefined, site: SiteRecord | undefined, architecture: string): string[] {
  if (version === undefined || site === undefined) return [];
  const { objects } = contentWith(version, (sites) => matchesLabels(sites, site.labels));
  const templates = [...objects.values()].flatMap(podTemplatesOf).filter(({ spec }) => mayRunOn(spec, architecture));
  return templates.flatMap(imagesIn).flatMap(({ image }) => pinnedDigest(image) ?? []);
}

/** The author of an affinity for architectures has thought of them already. */
function mayRunOn(spec: JsonObject, architecture: string): boolean {
  const selected = objectAt(spec, "nodeSelector")[ARCHITECTURE_LABEL] ?? architecture;
  return selected === architecture && !JSON.stringify(spec["affinity"] ?? {}).includes(ARCHITECTURE_LABEL);
}
