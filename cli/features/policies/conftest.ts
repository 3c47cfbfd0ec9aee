/** This file runs Rego rules with conftest. */
import * as z from "zod/mini";
import { AppError } from "../../../shared/errors.ts";
import type { ErrorList } from "../../build/error-list.ts";
import { inOneLine } from "../../run-process.ts";
import { KUBERNETES_INPUT } from "./enforcing-rules.ts";
import {
  type Findings,
  type Gap,
  mergeFindings,
  type PolicyFile,
  type PolicyTool,
  parseReport,
  toolFailure,
} from "./policy-tool.ts";
import { gapIn, gapsOfRule, RULE_FIX, unusedRego } from "./rego-gaps.ts";
import { doubtAbout, PROBE_PACKAGE, withProbes } from "./rego-probes.ts";
import { type RegoRule, RUN_BY_CONFTEST, readRules, rulesUsedBy, titleOf } from "./rego-source.ts";
import type { SiteObject } from "./site-objects.ts";
import type { Policies } from "./sort-policies.ts";

const OBJECTS = "skerry-objects";

const messages = z.optional(
  z.array(z.object({ msg: z.string(), metadata: z.optional(z.object({ query: z.optional(z.string()) })) })),
);
const report = z.array(
  z.object({
    filename: z.string(),
    namespace: z.string(),
    failures: messages,
    warnings: messages,
    exceptions: messages,
  }),
);

const RULE = /^\s*(?:deny|violation|warn)(?:_[a-zA-Z0-9]+)*\b/m;
/** Conftest counts a rule as passed if its value is `true` or a text, and not a set of messages. */
const NOT_A_SET = /^((?:deny|violation|warn)(?:_\w+)?)\s*(?:\bif\b|\{|:?=\s*(?:"|(?:true|sprintf|msg|message)\b))/gm;

interface Outcome {
  /** This is undefined if conftest has failed. */
  results: z.infer<typeof report> | undefined;
  said: string;
}

export async function runConftest(
  run: PolicyTool,
  policies: Policies,
  objects: readonly SiteObject[],
  errors: ErrorList,
): Promise<Findings> {
  const { folder, rego } = policies;
  const rules = readRules(rego);
  const active = rules.filter(({ name, text }) => RUN_BY_CONFTEST.test(name) && !text.startsWith("default"));
  const unused = unusedRego([...active, ...rules.filter(({ name }) => name === "exception")], rules, policies);
  if (!rego.some(({ text }) => RULE.test(text))) return mergeFindings(unused, { gaps: rego.map(withoutRule) });
  errors.add(rulesThatNeverFail(rego));
  const byFile = new Map(objects.map((each, index) => [`${OBJECTS}/${index}.json`, each]));
  const inputs = [...byFile].map(([path, { object }]) => ({ path, text: JSON.stringify(object) }));
  const test = (modules: readonly PolicyFile[], ...flags: string[]): Promise<Outcome> =>
    testObjects(run, policies, [...modules, ...inputs], flags);
  // Without the flag, a rule passes if a built-in function fails. With it, there is no report then.
  const careful = await test(rego, "--all-namespaces", "--show-builtin-errors");
  const { results, said } = careful.results === undefined ? await test(rego, "--all-namespaces") : careful;
  if (results === undefined) throw toolFailure("conftest", said, placeIn(said));
  const violations = results.flatMap(({ filename, namespace, failures = [], warnings = [] }) => {
    const of = byFile.get(filename);
    if (of === undefined) throw toolFailure("conftest", `its report names the unknown file ${filename}`);
    return [...failures, ...warnings].map(({ msg, metadata }, index) => ({
      of,
      rule: describeRule(rules, folder, metadata?.query ?? `data.${namespace}`),
      message: msg,
      isWarning: index >= failures.length,
    }));
  });
  const gaps = active.flatMap((rule) => gapsOfRule(rule, rules, policies, objects));
  if (careful.results === undefined) gaps.push(builtInError(careful.said, folder));
  const probed = await test(withProbes(folder, rego, active, rules), `--namespace=${PROBE_PACKAGE}`);
  return mergeFindings({ violations, gaps }, unused, readProbes(probed, results, folder, active, rules));
}

async function testObjects(
  run: PolicyTool,
  { folder, data }: Policies,
  files: readonly PolicyFile[],
  flags: readonly string[],
): Promise<Outcome> {
  const args = ["test", OBJECTS, `--policy=${folder}`, "--output=json", ...flags];
  if (data.length > 0) args.push(`--data=${folder}`);
  const first = await run(args, [...files, ...data]);
  // Many rules still have the syntax from before OPA 1.0.
  const isOld = /keyword is required/.test(first.stderr);
  const { stdout, stderr } = isOld ? await run([...args, "--rego-version=v0"], [...files, ...data]) : first;
  const said = isOld ? `${first.stderr}\nand as Rego v0: ${stderr}` : stderr;
  return { results: parseReport(report, stdout), said: said.replaceAll("Error: running test: ", "") };
}

function readProbes(
  { results, said }: Outcome,
  verdicts: z.infer<typeof report>,
  folder: string,
  active: readonly RegoRule[],
  rules: readonly RegoRule[],
): Partial<Findings> {
  if (results === undefined) {
    const message = `the rules have run, but Skerry cannot count the objects that they judged: ${inOneLine(said)}`;
    return { gaps: [{ where: `${folder}/`, message, fix: "try them on an object that must fail", isWarning: true }] };
  }
  const found = Map.groupBy(
    results.flatMap(({ filename, warnings = [] }) => warnings.map(({ msg }) => ({ filename, msg }))),
    ({ msg }) => msg,
  );
  const helpers = new Set(active.flatMap((rule) => rulesUsedBy(rule, rules)));
  return {
    rules: active.map((rule, index) => {
      const exempted = exemptedFiles(rule, verdicts);
      const matched = found.get(`judged ${index}`) ?? [];
      const exempt = matched.filter(({ filename }) => exempted.has(filename)).length;
      return { title: titleOf(rule), judged: matched.length - exempt, exempt, doubt: doubtAbout(rule, rules) };
    }),
    gaps: active
      .filter((rule, index) => found.has(`ignored ${index}`) && !helpers.has(rule))
      .map((rule) => gapIn(rule, "has a result that conftest ignores, because it is not a set of messages", RULE_FIX)),
  };
}

/** Conftest reports an exception as its query, which ends with the suffix of the rule's name. */
function exemptedFiles({ name, path }: RegoRule, verdicts: z.infer<typeof report>): Set<string> {
  const query = `${path.slice(0, -1).join(".")}.exception[_][_] == "${name.replace(/^[a-z]+_?/, "")}"`;
  return new Set(
    verdicts.flatMap(({ filename, exceptions = [] }) => (exceptions.some(({ msg }) => msg === query) ? filename : [])),
  );
}

/** A file that reads no field of a Kubernetes object is probably meant for another tool. */
function withoutRule({ path, text }: PolicyFile): Gap {
  const message = "the policy has no rule named deny, violation or warn, so it checks nothing";
  return { where: path, message, fix: RULE_FIX, isWarning: !KUBERNETES_INPUT.test(text) };
}

function builtInError(said: string, folder: string): Gap {
  const error = said.replace(/.*?built-in error: /s, "");
  return {
    where: placeIn(error) ?? `${folder}/`,
    message: `a rule cannot be evaluated: ${inOneLine(/Message:(.*?) Location:/s.exec(error)?.[1] ?? error)}`,
    fix: `correct the rule; if it asks a server, put that data into a file in ${folder}/`,
    isWarning: false,
  };
}

function placeIn(said: string): string | undefined {
  return /[^\s:]+\.rego(?::\d+)?/.exec(said)?.[0];
}

/** Several files can add to one rule, and conftest does not say which of them had the message. */
function describeRule(rules: readonly RegoRule[], folder: string, query: string): string {
  const files = [...new Set(rules.flatMap(({ path, file }) => (path.join(".") === query ? file : [])))];
  return `${query.replace(/^data\./, "")} of ${files.length === 1 ? files[0] : `${folder}/`}`;
}

function* rulesThatNeverFail(rego: readonly PolicyFile[]): Generator<AppError> {
  const code = rego.map(({ text }) => text.replaceAll(/"(?:\\.|[^"\\\n])*"|#.*|^default .*/gm, "")).join("\n");
  for (const { path, text } of rego) {
    for (const { 1: name, index } of text.matchAll(NOT_A_SET)) {
      const isUsedByOthers = new RegExp(`.\\b${name}\\b`).test(code);
      if (isUsedByOthers) continue;
      yield new AppError("config", `conftest always passes the rule ${name}, because it is not a set of messages`, {
        where: `${path}:${text.slice(0, index).split("\n").length}`,
        fix: RULE_FIX,
      });
    }
  }
}
