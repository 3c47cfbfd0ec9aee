/**
 * With the pull policy `Always`, a node asks the registry at every start of a Pod, so the Pod stays
 * down after a reboot without a network. An image with a digest cannot change, and gains nothing.
 */
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson, equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { repositoryOf } from "../../../shared/images/image-layout.ts";
import {
  formatRef,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { matchesObject } from "../../../shared/kubernetes/object-selector.ts";
import { pinnedDigest } from "../../../shared/render/images.ts";
import { containersOf, podTemplatesOf } from "../../../shared/render/pod-template.ts";
import type { RenderedFile } from "../../../shared/render/render.ts";
import { type Harm, subjectOf } from "../harms.ts";
import type { ObjectFile } from "./manifests.ts";

type IgnoreRules = BundleManifest["drift"]["ignore"];

/** Describes a container or an image volume, with the names of its image and pull policy fields. */
interface ImageUse {
  path: string;
  fields: JsonObject;
  imageKey: string;
  policyKey: string;
  /** This is false in a custom kind, whose controller may choose the image or lack the field. */
  isBuiltIn: boolean;
}

/** Gives `IfNotPresent` to each pinned image that would have `Always`, also in a patch. */
export function withPullPolicy(file: ObjectFile, ignore: IgnoreRules): ObjectFile {
  const object = structuredClone(file.object);
  for (const use of [...pullsAlways(object, ignore), ...addedContainers(object).filter(isAlways)]) {
    const isWritten = use.fields[use.policyKey] === "Always";
    const isPinned = pinnedDigest(String(use.fields[use.imageKey])) !== null;
    if (use.isBuiltIn || (isWritten && isPinned)) use.fields[use.policyKey] = "IfNotPresent";
  }
  for (const operation of objectsAt(object, "patch")) {
    const setsPolicy = String(operation["path"]).endsWith("/imagePullPolicy");
    if (setsPolicy && operation["value"] === "Always") operation["value"] = "IfNotPresent";
  }
  return equalJson(object, file.object) ? file : { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
}

/** Finds the places that the build cannot change, such as a policy that a variable sets. */
export function pullPolicyHarms({ path, object }: RenderedFile, ignore: IgnoreRules): Harm[] {
  return pullsAlways(object, ignore).map((use) => {
    const key = use.fields[use.policyKey] === "Always" ? use.policyKey : use.imageKey;
    return {
      kind: "always-pull",
      subject: subjectOf(object),
      details: [use.fields["name"] ?? "", repositoryOf(String(use.fields[use.imageKey]))],
      message: "the registry is asked at every start, so after a reboot without a network the Pod stays down",
      fix: `write \`${use.policyKey}: IfNotPresent\``,
      where: `files/${path} ${formatRef(refOf(object))} ${use.path}/${key}`,
    };
  });
}

/** A takeover leaves a running image without its digest, and must not restart its Pods. */
function pullsAlways(object: KubeObject, ignore: IgnoreRules = []): ImageUse[] {
  const rules = ignore.filter((rule) => rule.only === "digest" && matchesObject(rule, refOf(object)));
  const takenOver = new Set(rules.flatMap(({ paths }) => paths));
  return imageUses(object).filter((use) => isAlways(use) && !takenOver.has(`${use.path}/${use.imageKey}`));
}

/** `Always` is the default for the tag `latest`, even if a digest follows. */
function isAlways({ fields, imageKey, policyKey }: ImageUse): boolean {
  const policy = fields[policyKey] ?? "";
  return policy === "Always" || (policy === "" && String(fields[imageKey]).includes(":latest@"));
}

function imageUses(object: KubeObject): ImageUse[] {
  return podTemplatesOf(object).flatMap(({ path, spec, isComplete: isBuiltIn }) => [
    ...containersOf(spec).map((each) => containerUse(path + each.path, each.container, isBuiltIn)),
    ...objectsAt(spec, "volumes").map((volume, index) => ({
      path: `${path}/volumes/${index}/image`,
      fields: objectAt(volume, "image"),
      imageKey: "reference",
      policyKey: "pullPolicy",
      isBuiltIn,
    })),
  ]);
}

/** An operation of a JSON patch can add one container, or a list of them. */
function addedContainers(patch: KubeObject): ImageUse[] {
  return objectsAt(patch, "patch")
    .filter(({ path }) => /ontainers(?:\/[\d-]+)?$/.test(String(path)))
    .flatMap(({ value }) => (Array.isArray(value) ? value : [value]))
    .filter(isJsonObject)
    .map((container) => containerUse("", container, true));
}

function containerUse(path: string, fields: JsonObject, isBuiltIn: boolean): ImageUse {
  return { path, fields, imageKey: "image", policyKey: "imagePullPolicy", isBuiltIn };
}
