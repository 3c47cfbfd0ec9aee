/** This file turns the entries of Kyverno's report into violations and counts for each rule. */
import { type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { type KnownData, kyvernoGaps } from "./kyverno-gaps.ts";
import { isReportedAs, type KyvernoDocument, nameOf, onlyWarns, rulesOf } from "./kyverno-policies.ts";
import type { Findings, Violation } from "./policy-tool.ts";
import type { SiteObject } from "./site-objects.ts";
import { podOf } from "./workload-pods.ts";

/** Holds an object of the bundle, or the Pod that such an object would create. */
export interface Subject {
  of: SiteObject;
  object: KubeObject;
  /** For a Pod that a workload creates, this points to its template in the workload. */
  template?: string;
}

export interface Result {
  subject: Subject;
  policy: string;
  rule: string;
  /** This is `pass`, `skip`, `fail`, `warn` or `error`. */
  outcome: string;
  message: string;
}

export function subjectsOf(objects: readonly SiteObject[]): Subject[] {
  return objects.flatMap((of): Subject[] => {
    const created = podOf(of.object);
    return [{ of, object: of.object }, ...(created ? [{ of, object: created.pod, template: created.pointer }] : [])];
  });
}

export function findingsOf(
  policies: readonly KyvernoDocument[],
  results: readonly Result[],
  known: KnownData,
): Partial<Findings> {
  const rules = policies.flatMap(rulesOf);
  const byPolicy = Map.groupBy(rules, ({ policy }) => nameOf(policy));
  const byRule = Map.groupBy(results, ({ subject, policy, rule }) => {
    const own = byPolicy.get(policy) ?? byPolicy.get(`${refOf(subject.object).namespace}/${policy}`) ?? [];
    return own.find(({ definition }) => isReportedAs(definition, rule)) ?? own[0];
  });
  return {
    violations: [...byRule].flatMap(([rule, own]) =>
      failuresIn(own).map((each) => violationOf(each, rule?.policy, known.folder)),
    ),
    gaps: rules.flatMap((rule) => kyvernoGaps(rule, byRule.has(rule), known)),
    rules: rules.map((rule) => {
      const judged = (byRule.get(rule) ?? []).filter(({ outcome }) => outcome !== "skip" && outcome !== "error");
      return {
        title: `${rule.name} of ${rule.policy.where}`,
        judged: new Set(judged.map(({ subject }) => subject.of)).size,
      };
    }),
  };
}

function failuresIn(results: readonly Result[]): Result[] {
  const byObject = Map.groupBy(results, ({ subject }) => subject.object);
  return results.filter(hasFailed).filter((result) => {
    const { of, template } = result.subject;
    return template === undefined || !byObject.get(of.object)?.some((ofWorkload) => replaces(ofWorkload, result));
  });
}

function hasFailed({ outcome }: Result): boolean {
  return outcome !== "pass" && outcome !== "skip";
}

/**
 * A Pod does not count if its workload has already failed the rule, or has an exception from it.
 * Neither does its error if the workload has passed, because values can name a single workload.
 */
function replaces(ofWorkload: Result, ofPod: Result): boolean {
  if (ofWorkload.outcome === "skip") return /policy exception/i.test(ofWorkload.message);
  return hasFailed(ofWorkload) || (ofPod.outcome === "error" && ofWorkload.rule.startsWith("autogen-"));
}

function violationOf(found: Result, policy: KyvernoDocument | undefined, folder: string): Violation {
  const { subject, rule, outcome, message } = found;
  const { of, template } = subject;
  const data = String(policy?.object["kind"]).includes("Validating")
    ? `a file of the kind Context, such as ${folder}/context.yaml`
    : `${folder}/values.yaml`;
  return {
    of,
    rule: `${found.policy}${rule && `/${rule}`} of ${policy?.where ?? `${folder}/`}`,
    message: message.replace(/^validation (?:error|failure): /, ""),
    pointer: (template ?? "") + (/failed at path (\/\S*?)\/?(?:\s|$)/.exec(message)?.[1] ?? ""),
    ...(outcome === "error" && {
      isError: true,
      fix: `correct the rule; if it reads from a cluster, put that data into ${data}`,
    }),
    isWarning: policy !== undefined && onlyWarns(policy, rule, refOf(of.object).namespace),
    needsStrict: template !== undefined,
  };
}
