/** A drawn month uses only this interface, so it plays on the model and on the real programs alike. */

import type { Conditions } from "./pipeline.ts";
import type { Edit } from "./repository.ts";

export interface Stage {
  /** Returns a file of `main`. */
  read(path: string): string | undefined;
  /** Returns what `skerry plan` prints for a pull request with these commits. */
  plan(edits: readonly Edit[], conditions: Conditions): Promise<string>;
  merge(edits: readonly Edit[]): Promise<void>;
  apply(conditions: Conditions): Promise<string>;
  /** Runs `skerry release` in a work tree with these edits. */
  release(files: Edit["files"], conditions: Conditions): Promise<string>;
  /** Returns false if the hub refuses the command. */
  command(command: Command): Promise<boolean>;
  /** The hub reads the repository, and the sites do what it asks of them now. */
  settle(): Promise<void>;
  look(): Promise<Scene>;
}

/** `revert` is `skerry revert`, for the whole bundle. */
export type Command = { verb: "revert" } | { verb: "pause" | "resume" | "abort" | "promote"; rollout: string };

export interface Scene {
  /** Lists the published versions, newest first. */
  versions: readonly string[];
  rollouts: readonly SeenRollout[];
  sites: readonly SeenSite[];
}

export interface SeenRollout {
  name: string;
  /** This is the text of the rollout file on `main`. */
  text: string;
  version: string;
  waiting: readonly string[];
  run: { version: string; phase: string; isEmergency: boolean };
}

export interface SeenSite {
  id: string;
  rollout: string;
  isOnline: boolean;
  /** Has the marks in the objects that the site has had since the last look. The present ones are last. */
  ran: readonly (readonly string[])[];
}

/**
 * Each drawn change writes a mark of its own, such as `m17`, into an object. The mark of a rollout
 * file's value begins with `w`.
 */
export function marksIn(text: string): string[] {
  return [...new Set(text.match(/\b[mw]\d+\b/g))].toSorted();
}

/** Returns the names with which a person could accept the refusals in this output. */
export function namesToAccept(output: string): string[] {
  return [...new Set(Array.from(output.matchAll(/`--accept (\S+)`/g), ([, name = ""]) => name))].toSorted();
}

export function isRefused(output: string): boolean {
  return /^(?:skerry: )?error\b/m.test(output) || namesToAccept(output).length > 0;
}

export interface AnnouncedStep {
  version: string;
  isRollback: boolean;
  /** The output says that these rollouts get the version now. */
  starts: string[];
  text: string;
}

/** Returns the steps in the output of `plan` or `apply` that give a version to some rollouts. */
export function stepsIn(output: string): AnnouncedStep[] {
  const steps = output.matchAll(/^(ROLLBACK of )?pos \S+ -> ([\w.]+).*(?:\n {2}.*)*/gm);
  const shared = output.match(/^The same change in .*(?:\n {2}.*)*/gm) ?? [];
  const sharedBy = (name: string): string[] => shared.filter((lines) => lines.includes(`rollouts/${name}.yaml`));
  return Array.from(steps, ([own, rollback, version = ""]) => {
    const starts = Array.from(own.matchAll(/^ {2}([\w-]+): \d+ sites?\b/gm), ([, name = ""]) => name);
    return { version, isRollback: rollback !== undefined, starts, text: [own, ...starts.flatMap(sharedBy)].join("\n") };
  });
}
