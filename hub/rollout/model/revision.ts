import type { Target } from "../../../shared/waves/plan.ts";

/** A revision is a version together with a site record, as the hub gives it to one site. */
export interface Revision {
  target: Target;
  record: number;
  /** The site gets the revision in the name of this run. */
  run: string;
  /** If this is false, the site may only continue with the revision if it already has it. */
  mayStart: boolean;
  /** If this is true, the site may start the revision even after committing a higher version. */
  mayGoDown: boolean;
  /** Identifies a person's last request to retry the revision after it failed at the site. */
  retry?: number | undefined;
  /** Says when the site's window closes. */
  startBefore?: number | undefined;
}
