import { type Rollout, writtenWaves } from "../contract/documents/rollout.ts";
import type { Plan } from "./plan.ts";

/** How many people must approve this wave before the next one opens. */
export function approvalsAfter(spec: Pick<Rollout, "waves">, wave: string | undefined): number {
  return writtenWaves(spec).find(({ name }) => name === wave)?.approve ?? 0;
}

/**
 * Warns of approvals that protect nothing. An approval is requested after its wave, so it protects
 * only the sites of later waves.
 */
export function approvalWarnings(spec: Pick<Rollout, "waves">, { waves }: Pick<Plan, "waves">): string[] {
  return writtenWaves(spec).flatMap(({ name, approve }) => {
    const index = waves.findIndex((wave) => wave.name === name);
    if (approve === undefined || (index !== -1 && index < waves.length - 1)) return [];
    const start = `the approval of wave ${name} protects no site`;
    if (index === -1) return [`${start}: the wave has no sites, so it is not asked for`];
    const before = waves[index - 1]?.name;
    const fix = before === undefined ? "an earlier, smaller wave" : `wave ${before}`;
    return [`${start}: it is asked for after the last wave; to approve before ${name}, put \`approve\` on ${fix}`];
  });
}
