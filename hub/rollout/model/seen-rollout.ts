import type { AuthorizedContent } from "../../../shared/verify/rollout-authorization.ts";

/**
 * Remembers the last processed content of a rollout file, so that the same content never starts two
 * runs.
 */
export interface SeenRollout {
  name: string;
  commit: string;
  /** This is the hash of the file, or null after the file was deleted. */
  sha256: string | null;
  /** This is null if the file could not be read. */
  version: string | null;
  /** Says why the file did not start a run, or is null if it did. */
  refused: string | null;
  /** Says what a `refused` file waits for, if it may later start a run unchanged. */
  waitsFor?: "version" | "files" | undefined;
  /**
   * Is set if an earlier release refused the file because of a stop. The hub does not try the same
   * content again, because newer rules alone must not start a run.
   */
  staysRefused?: true;
  /** This is the file's newest signed order. It is left out if the root requires no orders. */
  move?: AuthorizedContent;
}
