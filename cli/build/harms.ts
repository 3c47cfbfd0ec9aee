/**
 * Skerry refuses a version that it expects to do harm, until a person accepts that harm by its name
 * under `accept` in bundle.yaml. This is the only way to overrule a refusal. A command that signs
 * something else than a version takes the name with `--accept`.
 */

import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { type Json, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { combineErrors } from "./error-list.ts";

/** The manual has a row for each kind. */
export const HARM_KINDS = [
  "always-pull",
  "blocked-helm-release",
  "carried-change",
  "cluster-lookup",
  "cut-link",
  "ignored-file",
  "immutable-field",
  "install-job",
  "install-object",
  "loss",
  "lost-address",
  "lost-fix",
  "missing-api",
  "missing-image",
  "missing-platform",
  "missing-value",
  "newer-agent",
  "old-agents",
  "overwritten-object",
  "private-key",
  "removal",
  "repeated-failure",
  "returning-key",
  "reverted",
  "skipped-migration",
  "split-secret",
  "stale-job",
  "storage-version",
  "takeover",
  "unmet-requirement",
  "unreplaced-variable",
  "unsafe-move",
  "unseen-change",
  "unseen-helm-release",
] as const;

export const HARM_NAME: RegExp = /^[a-z][a-z0-9-]*:[\w.+/:-]+$/;

export interface Harm {
  kind: (typeof HARM_KINDS)[number];
  /** Says what the harm concerns, such as a version or an object. */
  subject: string;
  /**
   * If the subject can suffer such a harm again, this tells the two cases apart, so that a name
   * which stays in bundle.yaml excuses no later one. It must be the same in each run of a command.
   */
  details?: Json;
  /** A later version does the same harm only if it adds nothing to this list. */
  parts?: readonly string[];
  /** Says what would happen at the sites. */
  message: string;
  /** Says how to avoid the harm. */
  fix: string;
  where?: string | undefined;
}

/** Says which harms the owners of a bundle's folder have accepted, and in which file. */
export interface Acceptance {
  file?: string;
  names: readonly string[];
}

/** Returns a name such as `reverted:1.4.3`, which needs no quotes in a shell or in YAML. */
export function nameOfHarm({ kind, subject, details }: Pick<Harm, "kind" | "subject" | "details">): string {
  const parts = [kind, subject.replaceAll(/[^\w.+/-]+/g, "-")];
  if (details !== undefined) parts.push(sha256Hex(stringifySorted(details)).slice(0, 6));
  return parts.join(":");
}

/** Returns the subject for an object, such as `ConfigMap/shop/till`. */
export function subjectOf(object: KubeObject): string {
  const { kind, namespace, name } = refOf(object);
  return [kind, namespace, name].filter((part) => part !== "").join("/");
}

/** Returns the harms that nobody has accepted, each name once. */
export function unaccepted(harms: readonly Harm[], { names }: Acceptance): Harm[] {
  const byName = Map.groupBy(harms, nameOfHarm);
  return [...byName].flatMap(([name, same]) => (names.includes(name) ? [] : same.slice(0, 1)));
}

/** Returns the error `policy`, which says how to avoid the harm and how to accept it. */
export function refusalOf(harm: Harm, acceptance: Acceptance, name: string = nameOfHarm(harm)): AppError {
  const option = `\`--accept ${name}\``;
  const overrule =
    acceptance.file === undefined
      ? `If you accept this, add ${option}`
      : `If you accept this, release with ${option}, or add that name to \`accept\` in bundle.yaml`;
  return new AppError("policy", harm.message, {
    where: harm.where ?? acceptance.file,
    fix: `${harm.fix}. ${overrule}`,
  });
}

/** Throws `policy` for each harm that nobody has accepted. */
export function refuseHarms(harms: readonly Harm[], acceptance: Acceptance): void {
  const errors = unaccepted(harms, acceptance).map((harm) => refusalOf(harm, acceptance));
  if (errors.length > 0) throw combineErrors(errors);
}
