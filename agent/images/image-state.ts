import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { Holder, LiveHolder } from "./holder-pod.ts";

/**
 * The images of a version at this site. `unprotected`: no holder can run, so the version starts
 * without one, and its own Pods pull the images.
 */
export interface ImageState {
  state: "refused" | "downloading" | "unprotected" | "present";
  message: string;
}

/**
 * Where a node gets an image. `mirror`: it waits until the agent has it. `twin`: an image that the
 * node must pull first.
 */
export type MirroredImage =
  | { at: "registry" }
  | { at: "mirror"; state: ImageState }
  | { at: "agent"; twin: string | null };

export const NOT_ASKED = "does not ask the agent for images";
/** It needs no hub, and changes nothing but the node. */
export const SET_UP_NODE = "sudo skerry-agent install --images --if-missing";

/** `names`: at least one. */
export function describeNotAsking(names: readonly string[]): string {
  return names.length === 1
    ? `node ${names[0]} ${NOT_ASKED}`
    : `nodes ${names.join(", ")} do not ask the agent for images`;
}

export const PRESENT: ImageState = { state: "present", message: "" };
const WORST_FIRST: readonly ImageState["state"][] = ["refused", "downloading", "unprotected"];

/**
 * By whether the agent reaches the registry. That is a guess about the node, so it fails no site.
 */
const HIDDEN_CAUSES: ReadonlyMap<boolean | null, string> = new Map([
  [true, "the registry answers, and probably refuses the login: check the pull secret"],
  [false, "the registry does not answer, and the agent lacks the image"],
]);

/** A version that repairs the network of the Pods must not wait for a Pod for ever. */
const START_WITHIN_MS = 600_000;

/** Whether the version has to wait. */
export function isMissing({ state }: ImageState): boolean {
  return state === "downloading" || state === "refused";
}

/** The state of a version from the states of its holders. */
export function worstOf(states: readonly ImageState[]): ImageState {
  return WORST_FIRST.flatMap((worst) => states.filter(({ state }) => state === worst))[0] ?? PRESENT;
}

/**
 * `live`: all holders of the cluster. `now`: monotonic, ms. `isReachable`: of an image's registry;
 * null if unknown.
 */
export function holderState(
  holder: Holder,
  live: readonly LiveHolder[],
  now: number,
  isReachable: (image: string) => boolean | null,
): ImageState {
  const { name, namespace, node, agentImage } = holder;
  const missing = missingImages(holder, live);
  const [first] = missing;
  if (first === undefined) return PRESENT;
  const pod = live.find((candidate) => candidate.name === name && !candidate.isDeleting);
  const obstacle = pod === undefined || !node.isReady ? null : whyNotStarted(pod, agentImage, now);
  if (obstacle !== null)
    return { state: "unprotected", message: `Pod ${namespace}/${name} does not start: ${obstacle}` };
  const errors = missing.map((image) => ({ image, ...pod?.errors.get(image) }));
  const refused = errors.find(({ isRefusal }) => isRefusal);
  if (refused !== undefined) {
    return { state: "refused", message: `the registry refuses ${shortName(refused.image)}: ${refused.message}` };
  }
  const failed = errors.find(({ message }) => message);
  const error = (failed?.isHidden && HIDDEN_CAUSES.get(isReachable(failed.image))) || failed?.message;
  const lastTry = error === undefined ? "" : `; the last try failed: ${error}`;
  return {
    state: "downloading",
    message: `${listFirst([shortName(first)], 1, missing.length)} to node ${node.name}${lastTry}`,
  };
}

/** For a node that fails to pull an image which the agent has. */
export function bypassState({ node }: Holder): ImageState {
  return {
    state: "downloading",
    message: `node ${node.name} ${NOT_ASKED}: run \`${SET_UP_NODE}\` there, and check that it has a default route`,
  };
}

/** The images of a holder that no holder has on its node. */
export function missingImages({ images, node }: Holder, live: readonly LiveHolder[]): string[] {
  return images.filter((image) => !live.some((pod) => pod.node === node.name && pod.pulled.includes(image)));
}

function whyNotStarted(
  { ended, hasStarted, errors, seenAt }: LiveHolder,
  agentImage: string,
  now: number,
): string | null {
  if (hasStarted) return null;
  if (errors.has(agentImage)) return `its node cannot pull the agent's image ${shortName(agentImage)}`;
  return ended ?? (now - seenAt > START_WITHIN_MS ? "see `kubectl describe pod`" : null);
}

/** Holders to delete. One that is replaced stays until its successor has the same images. */
export function surplusHolders(wanted: readonly Holder[], live: readonly LiveHolder[]): LiveHolder[] {
  const staying = live.filter((pod) => pod.ended === null && wanted.some(({ name }) => name === pod.name));
  const isStillNeeded = ({ node, pulled }: LiveHolder): boolean =>
    wanted.some(
      (holder) => holder.node.name === node && missingImages(holder, staying).some((image) => pulled.includes(image)),
    );
  return live.filter((pod) => !pod.isDeleting && !staying.includes(pod) && !isStillNeeded(pod));
}

/** A holder must not use up a quota that the application needs. It requests no CPU or memory. */
export function countsHolders(quota: KubeObject): boolean {
  const spec = objectAt(quota, "spec");
  const hasScope = "scopeSelector" in spec;
  return !hasScope && Object.keys(objectAt(spec, "hard")).some((resource) => /^limits\.|\bpods$/.test(resource));
}

export function countsConfigMaps(quota: KubeObject): boolean {
  return Object.keys(objectAt(objectAt(quota, "spec"), "hard")).some((resource) => resource.endsWith("configmaps"));
}

/** With the start of its digest only. */
function shortName(image: string): string {
  return image.replace(/(@sha256:.{8}).*$/, "$1");
}
