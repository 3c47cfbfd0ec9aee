import { isDeepStrictEqual } from "node:util";
import type { Step, StepInput, step as stepOf } from "../../../hub/rollout/step.ts";

/** Every step twice would be too slow. */
const EVERY = 16;

/**
 * Checks that a step over the changed sites decides what a step over all sites does. The second
 * costs the size of the fleet, so only one of many steps is checked. The same story checks the same
 * steps.
 */
export function compareWithFullStep(
  differs: (words: string, run: string) => void,
): (real: typeof stepOf) => typeof stepOf {
  let unchecked = 0;
  return (real) => (input, previous) => {
    if (previous === undefined || (unchecked += 1) < Math.max(EVERY, input.fleet.size)) return real(input, previous);
    unchecked = 0;
    // The incremental step changes its counts in place, so it comes second.
    const whole = real(input);
    const taken = real(input, previous);
    for (const [index, { run, heldBy, siteSummary }] of whole.runs.entries()) {
      const other = taken.runs[index];
      const parts = {
        phase: [run.phase, other?.run.phase],
        sites: [[...run.sites], [...(other?.run.sites ?? [])]],
        given: [run.slotsTakenAt, other?.run.slotsTakenAt],
        because: [heldBy, other?.heldBy],
        summary: [siteSummary, other?.siteSummary],
      };
      for (const [part, [a, b]] of Object.entries(parts)) {
        if (!isDeepStrictEqual(a, b)) differs(`${part} of ${run.id}: ${shortened(a, b)}`, run.id);
      }
    }
    if (!isDeepStrictEqual(whole.behind, taken.behind))
      differs(`sites that are behind with ${input.bundle}`, input.runs.at(-1)?.id ?? "");
    const [all, changed] = [itemsAfter(whole, input), itemsAfter(taken, input)];
    if (!isDeepStrictEqual(all, changed))
      differs(`versions of ${input.bundle}: ${shortened(all, changed)}`, input.runs.at(-1)?.id ?? "");
    return taken;
  };
}

/** What each site may start after the step. A site that was not evaluated keeps what it was sent. */
function itemsAfter({ desired }: Step, { fleet, bundle }: StepInput): string[] {
  return [...fleet.values()].map(({ id, assigned }) => {
    const [found, sent] = [desired.get(id), assigned[bundle]];
    const stored = sent && `${sent.digest} ${sent.values} ${sent.record} ${sent.ended === undefined}`;
    const { revision } = found ?? {};
    const wanted = revision
      ? `${revision.target.digest} ${revision.target.values} ${revision.record} ${revision.mayStart}`
      : undefined;
    return `${id} ${found === undefined ? stored : wanted}`;
  });
}

function shortened(a: unknown, b: unknown): string {
  if (!Array.isArray(a) || !Array.isArray(b))
    return `${JSON.stringify(a)} by all, ${JSON.stringify(b)} by what changed`;
  const at = a.findIndex((value, index) => !isDeepStrictEqual(value, b[index]));
  return `${JSON.stringify(a[at])} by all, ${JSON.stringify(b[at])} by what changed`;
}
