/**
 * A pipeline changes a rollout file in a commit of its own, which nobody looks at. Trailers of that
 * commit name the merges that caused it, so that the hub can report the result there, too.
 */

/** Each of these commits costs the hub one request for every status. */
const MAX_CAUSES = 5;
/** People can look up where each of these commits is. */
const MAX_TRAILERS = 20;

/** `merges` are full commit ids, newest first. */
export function causeTrailers(rollout: string, merges: readonly string[]): string[] {
  return merges.slice(0, MAX_TRAILERS).map((merge) => `Skerry-Cause: ${rollout} ${merge}`);
}

/** A squash merge may indent the message, or move it away from the end. */
export function allCausesOf(message: string): [rollout: string, merge: string][] {
  const trailers = message.matchAll(/^[ \t]*Skerry-Cause: (\S+) ([0-9a-f]{40,64})$/gm);
  return Array.from(trailers, ([, rollout = "", merge = ""]) => [rollout, merge]);
}

export function causesOf(message: string, path: string): string[] {
  return allCausesOf(message)
    .flatMap(([rollout, merge]) => (path === `rollouts/${rollout}.yaml` ? merge : []))
    .slice(0, MAX_CAUSES);
}

/**
 * `skerry apply` and `skerry release` mark their commits with these trailers. Such a commit is no
 * decision of the person who has paused a run, so it does not end that pause.
 */
export const APPLY_TRAILER = "Skerry-Command: apply";
export const RELEASE_TRAILER = "Skerry-Command: release";

export function isOfApply(message: string): boolean {
  return message.split("\n").some((line) => [APPLY_TRAILER, RELEASE_TRAILER].includes(line.trim()));
}
