/** This file has the types of the comparison that `skerry plan` and `skerry apply` share. */

import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { BUNDLE_NAMESPACE } from "../../shared/contract/documents/bundle-manifest.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import { ErrorList } from "../build/error-list.ts";
import type { SigningRule } from "../checkout/own-keys.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { explainError } from "../error-details.ts";
import { HubClient } from "../hub-client.ts";
import type { ChangeLine } from "../inspect/field-changes.ts";
import type { RootChain } from "../sign/root-chain.ts";

/** Describes something that changes at the sites, and what `skerry apply` does for it. */
export interface Step {
  title: string;
  /** This is set if the step changes what the sites run of one bundle. */
  bundle?: string;
  /** Says which sites are concerned, and when. These lines are never left out. */
  effects: readonly string[];
  changes?: readonly ChangeLine[];
  /** The step comes from these files and folders, and writes no others. */
  paths: readonly string[];
  /** With `partly`, some sites do not get the version of a rollback at once. */
  rollsBack?: "wholly" | "partly" | undefined;
  /** This sentence is set if the step leaves a bundle without any Pod. */
  stops?: string | undefined;
  keys?: readonly NeededKey[];
  /** Is set if the step starts a version that has waited, which the scheduled job does unasked. */
  isScheduled?: true;
  /** This is left out if the merge alone is enough, because the hub reads the file. */
  take?: () => Promise<void>;
}

export interface NeededKey {
  /** This is a text such as `the key for sites (ada or bob)`. */
  name: string;
  /** Is true for the one key that a pipeline is taken to have. */
  isUsual?: boolean;
  /** Is true if several people must sign. */
  isShared?: boolean;
  isHeld(): Promise<boolean>;
}

/**
 * `waiting` means that `main` differs from what runs until a person acts, and `later` that a
 * version will start by itself. `no rollback` means that a revert goes forward as a new version. A
 * `reminder` is a warning that applied before the change too. `paths` are the files and folders
 * whose change can cause the notice.
 */
export interface Notice {
  kind:
    | "error"
    | "review"
    | "no rollback"
    | "waiting"
    | "later"
    | "warning"
    | "reminder"
    | "not locked"
    | "not checked";
  paths: readonly string[];
  text: string;
}

/** `plan` collects what the comparison finds, and `apply` acts on it at once. */
export interface Receiver {
  /** Returns false if the step was not taken, so that no later step relies on it. */
  step(step: Step): Promise<boolean>;
  notice(kind: Notice["kind"], paths: readonly string[], text: string): void;
}

export interface OpenRollout extends RolloutOfBundle, ReturnType<typeof openRolloutFile> {
  text: string;
}

export interface SourceFolder {
  path: string;
  source: BundleSource;
  /** These files get the folder's versions. It is null if that is not clear, which is an error. */
  rollouts: OpenRollout[] | null;
}

export interface Comparison extends Receiver {
  signing: SigningContext;
  roots: RootChain;
  /** This is the commit of `main` from which the checkout has branched off. */
  base: string;
  /** These files of the work tree differ from `base`. */
  changed: ReadonlySet<string>;
  /** These are the file with the settings of the policies, and their folder. */
  policyPaths: readonly string[];
  /** These are the valid rollout files and the bundles' folders of the work tree. */
  rollouts: readonly OpenRollout[];
  folders: readonly SourceFolder[];
  /** Is true for `skerry apply --catch-up`. */
  catchesUp?: boolean;
  /** This is null if the hub cannot be asked. */
  hub:
    | ({ client: HubClient; readRuns(rollout?: string): Promise<RolloutList["runs"]> } & Omit<RolloutList, "runs">)
    | null;
}

export function touches(changed: ReadonlySet<string>, paths: readonly string[]): boolean {
  const folders = paths.filter((path) => !/\.(?:yaml|json)$/.test(path));
  return (
    paths.some((path) => changed.has(path)) ||
    folders.some((folder) => [...changed].some((file) => file.startsWith(`${folder}/`)))
  );
}

/** Reports the errors of `work` and returns null, so that one broken file holds up nothing else. */
export async function attempt<T>(
  { notice }: Pick<Receiver, "notice">,
  paths: readonly string[],
  work: () => T | Promise<T>,
): Promise<T | null> {
  const errors = new ErrorList();
  const result = await errors.attempt<T | null>(work, null);
  for (const error of errors.sorted()) notice("error", paths, explainError(error));
  return result;
}

/** A step needs all of its signatures at once, so that nothing is left half signed. */
export function keysOfRule({ keys }: SigningContext, purpose: string, rule: SigningRule): NeededKey {
  const { keys: names, threshold } = rule.role;
  return {
    name:
      threshold === 1
        ? `the key for ${purpose} (${names.join(" or ")})`
        : `${threshold} keys for ${purpose} (of ${names.join(", ")})`,
    isUsual:
      threshold === 1 && rule.namespace === BUNDLE_NAMESPACE && names.some((name) => isKeyOfPipeline(name, rule)),
    isShared: threshold > 1,
    isHeld: async () => (await keys.filesFor(rule)).length >= threshold,
  };
}

/** A rollback signs no version, but only a job that releases the bundle may move it. */
export function withOneSigner(rule: SigningRule): SigningRule {
  return { ...rule, role: { ...rule.role, threshold: 1 } };
}

/**
 * A pull request cannot see the keys of the pipeline. It assumes the key that `skerry init` makes
 * for bundles, or in a fleet without that key, one that may sign all bundles with a single signer.
 */
function isKeyOfPipeline(name: string, { root }: SigningRule): boolean {
  if (Object.hasOwn(root.keys, "release")) return name === "release";
  return root.bundles.every(({ keys, threshold }) => threshold > 1 || keys.includes(name));
}

/** A message names this many sites, and counts the others. */
export const NAMED = 5;

/** Returns a text such as `s-1, s-2 and 798 more`. */
export function someOf(names: readonly string[]): string {
  return listFirst(names, NAMED);
}
