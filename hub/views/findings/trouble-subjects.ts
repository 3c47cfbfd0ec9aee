/**
 * One cause can stand for different trouble at a site, such as two workloads of a bundle that fail
 * on different days. The subjects tell them apart, so that neither gets the other's age or mark.
 */

import type { FindingView } from "../../../shared/contract/api/finding.ts";
import type { Site } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";

/** No object has this name, because the names of objects begin with their API version. */
const AGENT = "the agent";

/** Names the object, the version or the nodes that a finding is about. The list may be empty. */
export function subjectsOf(finding: Pick<FindingView, "cause" | "bundle" | "facts">, site: Site): string[] {
  const { cause, bundle = "", facts = {} } = finding;
  if (cause === "unhealthy") {
    // An agent that cannot work reports all of its bundles as not healthy.
    const subject = site.report?.body.problem === undefined ? itemOf(site, bundle)?.unhealthy : AGENT;
    return subject === undefined ? [] : [subject];
  }
  if (cause === "node") return (facts["nodes"] as { name: string }[] | undefined)?.map(({ name }) => name) ?? [];
  return typeof facts["version"] === "string" ? [facts["version"]] : [];
}

/** Trouble whose subjects are unknown counts as the same, now or earlier. */
export function isSameTrouble(subjects: readonly string[], earlier: readonly string[] = []): boolean {
  return earlier.length === 0 || subjects.every((subject) => earlier.includes(subject));
}
