/** This file runs policies with `kyverno apply`, and finds those that it skips without an error. */
import * as z from "zod/mini";
import { AppError } from "../../../shared/errors.ts";
import { apiGroupOf, type JsonObject, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { ErrorList } from "../../build/error-list.ts";
import {
  hasRuleFor,
  type KyvernoDocument,
  nameOf,
  onlyWarns,
  sortDocuments,
  withNamespaces,
} from "./kyverno-policies.ts";
import { PROBE, PROBE_OBJECT, probesFor } from "./kyverno-probes.ts";
import { findingsOf, type Result, type Subject, subjectsOf } from "./kyverno-results.ts";
import {
  type Findings,
  type Gap,
  mergeFindings,
  type PolicyTool,
  parseReport,
  type ToolOutput,
  toolFailure,
} from "./policy-tool.ts";
import type { SiteObject } from "./site-objects.ts";
import type { Policies } from "./sort-policies.ts";

const result = z.object({
  policy: z.string(),
  rule: z.optional(z.string()),
  result: z.string(),
  message: z.optional(z.string()),
  resources: z.tuple([z.object({ uid: z.string() })]),
});
const report = z.object({ summary: z.object({}), results: z.nullish(z.array(result)) });

interface Input {
  policies: readonly KyvernoDocument[];
  exceptions: readonly KyvernoDocument[];
  values: JsonObject;
  context?: JsonObject | undefined;
  objects: readonly Subject[];
}

/** Broken policies are added to `errors`, so that the others can still report their violations. */
export async function runKyverno(
  run: PolicyTool,
  { folder, kyverno: documents }: Policies,
  objects: readonly SiteObject[],
  errors: ErrorList,
): Promise<Findings> {
  const { withRules, withCel, exceptions, values: given, context, warnings } = sortDocuments(documents);
  const { values, unknown } = withNamespaces(
    given,
    objects.map(({ object }) => object),
  );
  const gaps: Gap[] = [];
  const check = async (input: Input): Promise<Result[]> => {
    if (input.policies.length === 0) return [];
    const output = await apply(run, input);
    // A ValidatingPolicy stops the whole run at the first object of a kind that kyverno lacks.
    const [, apiVersion, kind] = /failed to map gvk to gvr (\S+), Kind=(\w+)/.exec(output.stderr) ?? [];
    const isKnown = ({ object }: Subject): boolean => object.apiVersion !== apiVersion || object.kind !== kind;
    const custom = input.objects.find((each) => !isKnown(each));
    if (custom === undefined) return readOutput(output, input, errors);
    noteUnchecked(input.policies, custom.object, gaps, errors);
    return check({ ...input, objects: input.objects.filter(isKnown) });
  };
  // Kyverno applies a rule for Pods to workloads too, so the groups without a dot always take part.
  const mayMatch = ({ object }: Subject): boolean =>
    !apiGroupOf(object).includes(".") ||
    withCel.some((policy) => [apiGroupOf(object), "*"].some((group) => hasRuleFor(policy, group, object.kind)));
  const subjects = subjectsOf(objects);
  const inputs = [
    { policies: withRules, exceptions, values, objects: subjects },
    { policies: withCel, exceptions, values, context, objects: subjects.filter(mayMatch) },
  ];
  const judge = async (input: Input): Promise<Partial<Findings>> => {
    const results = await check(input).catch(async (error: unknown) => {
      if (input.context === undefined || !(error instanceof AppError)) throw error;
      // One object that kyverno cannot load from the context stops all policies.
      const withoutContext = await check({ ...input, context: undefined });
      const where = documents.find(({ object }) => object["kind"] === "Context")?.where ?? folder;
      gaps.push({ where, message: error.message, fix: "list only objects of built-in kinds", isWarning: false });
      return withoutContext;
    });
    return findingsOf(input.policies, results, { folder, objects, values, unknown });
  };
  const findings = await Promise.all(inputs.map((input) => errors.attempt(() => judge(input), {})));
  const unused = idleSettings(documents, withRules, withCel).map(({ where }) => ({
    where,
    reason: "for no policy that runs",
  }));
  return mergeFindings({ warnings, gaps, unused }, ...findings);
}

function idleSettings(
  documents: readonly KyvernoDocument[],
  withRules: readonly KyvernoDocument[],
  withCel: readonly KyvernoDocument[],
): KyvernoDocument[] {
  const names = [...withRules, ...withCel].map((policy) => nameOf(policy).split("/").at(-1));
  return documents.filter(({ object: { kind, spec = null } }) => {
    if (kind === "PolicyException")
      return !JSON.stringify(spec)
        .split(/["/]/)
        .some((word) => names.includes(word));
    return (kind === "Context" && withCel.length === 0) || (kind === "Values" && names.length === 0);
  });
}

function noteUnchecked(policies: readonly KyvernoDocument[], object: KubeObject, gaps: Gap[], errors: ErrorList): void {
  const message = `this kyverno cannot run a ValidatingPolicy on the kind ${object.kind} without a cluster`;
  for (const policy of policies) {
    const { where } = policy;
    const isNamed = hasRuleFor(policy, apiGroupOf(object), object.kind);
    const [fix, isWarning] = ["write the rule as a ClusterPolicy, or in Rego", onlyWarns(policy, "", "")];
    if (isNamed && !isWarning) errors.add([new AppError("unsupported", message, { where, fix })]);
    else if (isNamed || hasRuleFor(policy, "*", object.kind)) gaps.push({ where, message, fix, isWarning });
  }
}

function apply(run: PolicyTool, { policies, exceptions, values, context, objects }: Input): Promise<ToolOutput> {
  const asFiles = (name: string, documents: readonly { object: JsonObject }[]) =>
    documents.map(({ object }, index) => ({ path: `${name}-${index}.yaml`, text: JSON.stringify(object) }));
  const policyFiles = [...asFiles("policy", policies), ...asFiles("probe", probesFor(policies))];
  const exceptionFiles = asFiles("exception", exceptions);
  const contextFiles = asFiles("context", context === undefined ? [] : [{ object: context }]);
  // The forms of an object have the same name, so the UID tells them apart in the report.
  const resources = objects.map(({ object }, uid) =>
    JSON.stringify({ ...object, metadata: { ...object.metadata, uid: String(uid) } }),
  );
  const args = [
    ...policyFiles.map(({ path }) => path),
    ...exceptionFiles.map(({ path }) => `--exception=${path}`),
    "--resource=objects.yaml",
    "--values-file=values.yaml",
    ...contextFiles.map(({ path }) => `--context-file=${path}`),
    "--policy-report",
    "--output-format=json",
    // Below this level, kyverno does not log that it has skipped an invalid file.
    "--v=3",
  ];
  return run(
    ["apply", ...args],
    [
      ...policyFiles,
      ...exceptionFiles,
      ...contextFiles,
      { path: "objects.yaml", text: [...resources, JSON.stringify(PROBE_OBJECT)].join("\n---\n") },
      { path: "values.yaml", text: JSON.stringify(values) },
    ],
  );
}

function readOutput(output: ToolOutput, input: Input, errors: ErrorList): Result[] {
  const { stdout, stderr } = output;
  const { policies } = input;
  errors.add(skippedPolicies(output, policies));
  // Each policy of a namespace gets a report of its own.
  const reports = (stdout.match(/^\{.*/gm) ?? []).map((line) => parseReport(report, line));
  const said = /^Error: (.*)/ms.exec(stderr)?.[1];
  if (reports.length === 0 && said !== undefined) {
    throw toolFailure("kyverno", said, policies.find((each) => said.includes(`policy ${nameOf(each)} `))?.where);
  }
  if (reports.includes(undefined)) throw toolFailure("kyverno", "its report has an unknown format");
  const results = reports.flatMap((each) => each?.results ?? []);
  for (const { name, object, policies: ignored } of probesFor(policies)) {
    if (results.some(({ policy }) => policy.endsWith(name))) continue;
    const reason = `it ignores a ${object["kind"]} with the apiVersion ${object["apiVersion"]}`;
    errors.add(ignored.map(({ where }) => toolFailure("kyverno", reason, where)));
  }
  return results.flatMap(({ resources: [{ uid }], policy, rule = "", result: outcome, message = "" }) => {
    if (uid === PROBE || policy.includes(`${PROBE}-`)) return [];
    const subject = input.objects[Number(uid)];
    if (subject === undefined) throw toolFailure("kyverno", "its report names an unknown object");
    return [{ subject, policy, rule, outcome, message }];
  });
}

function skippedPolicies({ stdout, stderr }: ToolOutput, policies: readonly KyvernoDocument[]): AppError[] {
  const reasonIn = (line: string): string =>
    /error="((?:\\.|[^"\\])*)"/.exec(line)?.[1]?.replaceAll('\\"', '"') ?? line;
  const unread = [...stderr.matchAll(/skipping .*policy-(\d+)\.yaml.*/g)].map(([line, index]) =>
    toolFailure("kyverno", reasonIn(line).replace(/^failed to load file \S+ /, ""), policies[Number(index)]?.where),
  );
  // The report names the invalid policies, and the log has the reasons without the names.
  const reasons = (stderr.match(/policy validation error.*/g) ?? []).map(reasonIn);
  const names = new Set([...stdout.matchAll(/^\d+\. (\S+)$/gm)].map(([, name]) => name));
  const invalid = policies.filter((each) => names.has(nameOf(each).split("/").at(-1)));
  const refused = Array.from({ length: Math.max(reasons.length, invalid.length) }, (_, index) =>
    toolFailure("kyverno", reasons[index] ?? "it has skipped this policy", invalid[index]?.where),
  );
  return [...unread, ...refused];
}
