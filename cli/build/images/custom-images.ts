import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { isCustomKind } from "../../../shared/kubernetes/health-checked-kinds.ts";
import {
  groupKindOf,
  type Json,
  type JsonObject,
  type KubeObject,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";
import { leafValues } from "../../../shared/kubernetes/sops-secret.ts";
import { imagesOf } from "../../../shared/render/images.ts";

export interface FoundImage {
  /** The path is a JSON pointer. */
  path: string;
  image: string;
}

/**
 * Lists, by kind or by API group, the fields whose controller accepts `repository:tag@sha256:...`.
 */
const PINNABLE_FIELDS: ReadonlyMap<string, RegExp> = new Map([
  ["Plan.upgrade.cattle.io", /^\/spec\/(?:prepare|upgrade)\/image$/],
  ["postgresql.cnpg.io", /^\/spec\/(?:imageName|images\/\d+\/image)$/],
  ["monitoring.coreos.com", /^\/spec\/(?:thanos\/)?image$/],
  ["kafka.strimzi.io", /^\/spec\/(?:(?:kafka|kafkaExporter|cruiseControl|entityOperator\/\w+Operator)\/)?image$/],
  ["RabbitmqCluster.rabbitmq.com", /^\/spec\/image$/],
]);

/**
 * Matches names such as `image`, `imageName`, `sidecarImage`, `WORKER_IMAGE`, `RELATED_IMAGE_DB`
 * and `--manager-image`.
 */
const IMAGE_NAME = /image(?:[-_]?(?:name|ref|reference))?$|^related_image_/i;
const REFERENCE = /^[a-z0-9][a-z0-9.-]*(?::\d+)?(?:\/[a-z0-9][a-z0-9._-]*)*(?::\w[\w.-]*)?(?:@sha256:[0-9a-f]{64})?$/;
const HAS_TAG = /:\w[\w.-]*$/;
const ARGUMENT_OR_VARIABLE = /ontainers\/[\d-]+\/(?:(?:args|command)\/[\d-]+|env\/[\d-]+\/value)$/;

/**
 * Returns the images in custom kinds that the lock file can pin. An image without a tag is skipped,
 * because its controller may choose a tag, as the controller of a Plan does.
 */
export function pinnableImages(object: KubeObject): FoundImage[] {
  const fields = PINNABLE_FIELDS.get(groupKindOf(object)) ?? PINNABLE_FIELDS.get(object.apiVersion.split("/")[0] ?? "");
  if (fields === undefined) return [];
  return otherImages(object).filter(({ path, image }) => fields.test(path) && HAS_TAG.test(image));
}

/**
 * Finds images that no container names but that a controller may start. They may be in the fields
 * of custom kinds and ConfigMaps, or in the environment and arguments of containers. They are found
 * by the field's name, so the list may be incomplete.
 */
export function otherImages(object: KubeObject): FoundImage[] {
  if (object.kind === "Secret" || object.kind === "CustomResourceDefinition") return [];
  const found = leafValues(object).flatMap(([steps, value]) => {
    if (steps[0] === "metadata" || typeof value !== "string") return [];
    const [name, image] = nameAndValue(steps, value, (key) => textAt(object, [...steps.slice(0, -1), key]));
    if (!IMAGE_NAME.test(name) || !REFERENCE.test(image) || /\.(?:png|jpe?g|gif|svg|webp)$/.test(image)) return [];
    // Outside the image field of a custom kind, a single word such as `true` is unlikely to be an
    // image.
    const isCustomField = isCustomKind(object.apiVersion) && /^image(?:Name)?$/.test(String(steps.at(-1)));
    return isCustomField || /[/:]/.test(image) ? [{ path: jsonPointer(steps), image }] : [];
  });
  const ofContainers = new Set(imagesOf(object).map(({ path }) => path));
  return found.filter(({ path }) => !ofContainers.has(path));
}

/** Returns the empty string if the path leads to nothing, to a list or to an object. */
function textAt(object: KubeObject, steps: readonly (string | number)[]): string {
  const value = steps.reduce<Json | undefined>((parent, key) => (parent as JsonObject)[key], object);
  return typeof value === "object" ? "" : String(value ?? "");
}

/** The name of a value is its key, the name of an environment variable, or a flag. */
function nameAndValue(
  steps: readonly (string | number)[],
  value: string,
  sibling: (key: string | number) => string,
): [string, string] {
  const key = steps.at(-1) ?? "";
  if (typeof key === "string") return [key === "value" ? sibling("name") : key, value];
  const [, flag, flagValue] = /^(-[\w.-]+)=(.*)$/.exec(value) ?? [];
  if (flag !== undefined && flagValue !== undefined) return [flag, flagValue];
  return [sibling(key - 1).startsWith("-") ? sibling(key - 1) : "", value];
}

/**
 * Describes an image in an argument or an environment variable. `prefix` is the `--flag=` before
 * it.
 */
export interface RepeatedImage extends FoundImage {
  prefix: string;
}

/**
 * Finds the arguments and environment variables that name one of these images. A program may
 * compare such a text with the image of its own Pod, as Longhorn does, so both must change
 * together.
 */
export function repeatedImages(object: KubeObject, images: ReadonlySet<string>): RepeatedImage[] {
  if (object.kind === "CustomResourceDefinition") return [];
  return leafValues(object).flatMap(([steps, value]) => {
    if (typeof value !== "string") return [];
    const prefix = /^-[\w.-]+=/.exec(value)?.[0] ?? "";
    const image = value.slice(prefix.length);
    if (!images.has(image) || !ARGUMENT_OR_VARIABLE.test(fieldOf(object, steps))) return [];
    const path = jsonPointer(steps);
    // Without a tag, `nginx` may be a command as well as an image.
    const isImage = /[:@]/.test(image) || otherImages(object).some((other) => other.path === path);
    return isImage ? [{ path, image, prefix }] : [];
  });
}

/** For the value of a JSON patch, this returns the field that the patch writes. */
function fieldOf(object: KubeObject, steps: readonly (string | number)[]): string {
  const [top, index, member, ...below] = steps;
  if (top !== "patch" || member !== "value") return jsonPointer(steps);
  return `${String(objectsAt(object, "patch")[Number(index)]?.["path"])}${jsonPointer(below)}`;
}
