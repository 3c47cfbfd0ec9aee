import type { Target } from "../common/waves/plan.ts";

/** A version with a site record, as the hub gives it to one site. */
export interface Revision {
  target: Target;
  record: number;
  /** The run in whose name the site gets it. */
  run: string;
  /** False where the site may only go on with it, if it has it already. */
  mayStart: boolean;
  /** The site may start it also if it has committed a higher version. */
  mayGoDown: boolean;
  /** Identifies the last request of a person to try it again although it has failed there. */
  retry?: number | undefined;
  /** When the window of the site closes. */
  startBefore?: number | undefined;
}
