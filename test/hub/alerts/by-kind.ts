import type { Problems } from "../../../hub/features/alerts/next-alerts.ts";
import { DEPENDENCIES } from "../../../shared/contract/api/dependencies.ts";

const KINDS = [
  ...(["paused", "crashes", "restored", "stuck", "node", "disk", "restarting", "offline-reverted"] as const),
  ...DEPENDENCIES,
];

export type ByKind = Record<(typeof KINDS)[number], Map<string, { afterMs: number; words: string }>>;

/** Lists, by kind and subject, what would be sent if it lasted. `words` has title and lines. */
export function byKind({ list }: Problems): ByKind {
  const found: Record<string, ByKind["stuck"]> = Object.fromEntries(KINDS.map((kind) => [kind, new Map()]));
  for (const { kind, faults, describe } of list.filter(({ isCovered }) => !isCovered)) {
    const subjects = found[kind] ?? new Map();
    found[kind] = subjects;
    for (const fault of faults) {
      const { title, lines } = describe([fault]);
      const earlier = subjects.get(fault.subject)?.words ?? [];
      subjects.set(fault.subject, { afterMs: fault.afterMs, words: [earlier, title, lines].flat().join("\n") });
    }
  }
  return found as ByKind;
}
