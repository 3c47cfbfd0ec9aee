import type { AuthorizedContent } from "../../shared/verify/rollout-authorization.ts";

/** The last content of a rollout file that was processed. The same content starts nothing twice. */
export interface SeenRollout {
  name: string;
  commit: string;
  /** Of the file; null after its deletion. */
  sha256: string | null;
  /** Null where the file could not be read. */
  version: string | null;
  /** Why it did not start a run; null where it did. */
  refused: string | null;
  /** The newest signed authorization of the file; left out where the root requires none. */
  move?: AuthorizedContent;
}
