/** A change of a shared base reaches many bundles, and a reviewer should have to read it once. */

import { type ChangeLine, weighted } from "../inspect/field-changes.ts";
import { groupsOf } from "./describe/site-objects.ts";
import type { Step } from "./plan.ts";

/** Holds one changed field of an object, or all lines of a new object. */
interface Part {
  step: Step;
  head: ChangeLine;
  lines: ChangeLine[];
}

/** Takes the changes that several steps have in common out of these steps. */
export function splitSharedChanges(steps: readonly Step[]): { shared: Step[]; own: Step[] } {
  const parts = steps.flatMap(partsOf);
  const common = groupsOf(parts, ({ lines }) => lines.map(({ text }) => text)).filter((same) =>
    same.some(({ step }) => areSideBySide(step, same[0].step)),
  );
  const moved = new Set(common.flat().flatMap(({ lines }) => lines));
  const staying = new Set(parts.flatMap(({ head, lines }) => (lines.some((line) => moved.has(line)) ? [] : head)));
  for (const { head } of common.flat()) if (!staying.has(head)) moved.add(head);
  const places = new Map(parts.map(({ head }, index) => [head, index]));
  const shared = groupsOf(common, (same) => same.map(({ head }) => places.get(head))).map((fields) => {
    const [same] = fields;
    const count = new Set(same.map(({ step }) => step)).size;
    const isByBundle = new Set(same.map(({ step }) => step.bundle)).size === count;
    const nameOf = (step: Step) => (isByBundle ? step.bundle : rolloutFilesOf(step).join(", "));
    return {
      title: `The same change in ${count} ${isByBundle ? "bundles" : "rollouts"}:`,
      changes: [
        ...same.map(({ step, head }) => ({ ...head, text: `${head.text}, in ${nameOf(step)}` })),
        ...fields.flatMap(([{ lines }]) => lines),
      ],
      effects: [],
      paths: [],
    };
  });
  const own = steps.map(({ changes = [], ...step }) => {
    const kept = changes.filter((line) => !moved.has(line));
    const isSplit = kept.length > 0 && kept.length < changes.length;
    return { ...step, changes: [...kept, ...weighted("vital", isSplit ? ["and the shared change above"] : [])] };
  });
  return { shared, own };
}

/** Two versions for one rollout follow each other, so each of them must show what it changes. */
function areSideBySide(a: Step, b: Step): boolean {
  return a !== b && !rolloutFilesOf(a).some((file) => b.paths.includes(file));
}

function rolloutFilesOf({ paths }: Step): string[] {
  return paths.filter((each) => each.startsWith("rollouts/"));
}

function partsOf(step: Step): Part[] {
  const parts: Part[] = [];
  let head: ChangeLine | undefined;
  for (const line of step.bundle === undefined ? [] : (step.changes ?? [])) {
    const last = parts.at(-1);
    if (!line.text.startsWith(" ")) head = /^[~+] /.test(line.text) ? line : undefined;
    else if (head === undefined) continue;
    else if (last?.head === head && (head.text.startsWith("+") || /^ {4}[ +-]/.test(line.text))) last.lines.push(line);
    else parts.push({ step, head, lines: [line] });
  }
  return parts;
}
