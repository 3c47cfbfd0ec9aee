/**
 * A world is a fleet with its everyday trouble. Any module with the exports of `Worlds` can draw
 * the worlds of the simulation. Times are in ms, and time 0 is the midnight before a Monday.
 */

export const MIN = 60_000;
export const HOUR = 60 * MIN;
export const DAY = 24 * HOUR;
/** All episodes begin and end on a multiple of this time. */
export const STEP = 5 * MIN;

export type Episode = readonly [since: number, until: number];

/** A site also has a list of episodes under the name of each bundle, in which that is unhealthy. */
export interface WorldSite {
  index: number;
  isLab: boolean;
  region: number;
  link: Episode[];
  /** A reboot is a short loss of power. */
  power: Episode[];
}

export interface World {
  sites: WorldSite[];
  /** Names what was drawn. */
  about: string[];
  releaseAt: number;
}

export interface Fault {
  /** This is `link`, `power`, or the name of the bundle that turns unhealthy. */
  kind: string;
  /** The keys are the indexes of the sites that the version hurts. */
  hits: ReadonlyMap<number, unknown>;
  /** Lists what the version does to a site that has committed it at this time. */
  episodes(site: WorldSite, at: number): Episode[];
  about: string;
}

export interface Worlds {
  /** The first bundle is the one that is released. */
  BUNDLES: readonly string[];
  /** The trouble must cover the time from nine days before time 0 to fourteen days after it. */
  drawWorld(seed: number, size: number): World;
  drawFault(seed: number, world: World): Fault;
}

export function episodesOf(site: WorldSite, kind: string): Episode[] {
  return (site as unknown as Record<string, Episode[] | undefined>)[kind] ?? [];
}
