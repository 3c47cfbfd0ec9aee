/** A version can kill its sites after their wave has passed, and a dead site reports nothing. */

import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { openWave, type Run } from "../model/run.ts";

/** Two reports may be lost before a site counts as silent. */
export const SIGNS_OF_LIFE = 3;

export function mustStayAlive(run: Run, wave: number): boolean {
  return wave < (openWave(run) ?? 0) && hasSafeguard(run, "signsOfLife") && !run.promotedWaves.includes(wave);
}

/** The sites of a wave that has passed report this often, until the run completes. */
export function signOfLifeSeconds({ spec: { site } }: Run): number {
  return Math.ceil(Math.max(durationMs(site.deadline) / SIGNS_OF_LIFE, durationMs(site.reportEvery)) / 1000);
}
