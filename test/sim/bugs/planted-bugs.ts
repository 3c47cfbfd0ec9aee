import type { Verb } from "../../../shared/run-verbs.ts";
import type { Invariant } from "../checks/invariants.ts";
import type { Fault } from "../faults.ts";
import { HUB_BUGS } from "./hub-bugs.ts";
import { SITE_BUGS } from "./site-bugs.ts";
import { START_BUGS } from "./start-bugs.ts";
import { WAVE_BUGS } from "./wave-bugs.ts";

/** A realistic bug: replaced functions of the product, and the invariants that must notice. */
export interface PlantedBug {
  name: string;
  /** One of these must fail. */
  breaks: readonly Invariant[];
  /** Faults, requests and kinds of versions that the bug needs. Its stories have more of them. */
  often?: readonly (Fault | Verb | "sites-stranded" | "bad-version" | "mayfly" | "floor")[];
  /** Settings that all rollout files have in its stories, because the bug needs them. */
  rollout?: Readonly<Record<string, unknown>>;
  /** Only stories that last for weeks show the bug. */
  weeks?: boolean;
  /** By `module function`. */
  functions?: Readonly<Record<string, (real: never) => unknown>>;
  /** Replaces methods, and returns what restores them. */
  methods?: () => () => void;
}

export const PLANTED_BUGS: readonly PlantedBug[] = [...WAVE_BUGS, ...START_BUGS, ...SITE_BUGS, ...HUB_BUGS];
