/** This file runs Rego rules with conftest. */
import * as z from "zod/mini";
import { AppError } from "../../shared/errors.ts";
import type { ErrorList } from "../build/error-list.ts";
import { type Findings, type PolicyTool, parseReport, toolFailure } from "./policy-tool.ts";
import { POLICIES_FOLDER, type Policies, type PolicyFile } from "./read-policies.ts";
import type { SiteObject } from "./site-objects.ts";

const messages = z.optional(
  z.array(z.object({ msg: z.string(), metadata: z.optional(z.object({ query: z.optional(z.string()) })) })),
);
const report = z.array(
  z.object({ filename: z.string(), namespace: z.string(), failures: messages, warnings: messages }),
);

/** Conftest runs only the rules with these names. */
const RULE = /^\s*(?:deny|violation|warn)(?:_[a-zA-Z0-9]+)*\b/m;
/** Conftest counts a rule as passed if its value is `true` or a text, and not a set of messages. */
const NOT_A_SET = /^((?:deny|violation|warn)(?:_\w+)?)\s*(?:\bif\b|\{|:?=\s*(?:"|(?:true|sprintf|msg|message)\b))/gm;
const RULE_FIX = "write `deny contains message if { ... }`";
const NO_RULE = "has no rule named deny, violation or warn, so it checks nothing";

export async function runConftest(
  run: PolicyTool,
  { rego, data }: Policies,
  objects: readonly SiteObject[],
  errors: ErrorList,
): Promise<Findings> {
  errors.add(rulesThatNeverFail(rego));
  const byFile = new Map(objects.map((each, index) => [`objects/${index}.json`, each]));
  const files = [
    ...rego,
    ...data,
    ...[...byFile].map(([path, { object }]) => ({ path, text: JSON.stringify(object) })),
  ];
  const args = ["test", "objects", `--policy=${POLICIES_FOLDER}`, "--all-namespaces", "--output=json"];
  if (data.length > 0) args.push(`--data=${POLICIES_FOLDER}`);
  const first = await run(args, files);
  // Many rules still have the syntax from before OPA 1.0.
  const isOld = /keyword is required/.test(first.stderr);
  const { stdout, stderr } = isOld ? await run([...args, "--rego-version=v0"], files) : first;
  const results = parseReport(report, stdout);
  if (results === undefined) {
    const said = (isOld ? `${first.stderr}\nand as Rego v0: ${stderr}` : stderr).replaceAll(
      "Error: running test: ",
      "",
    );
    throw toolFailure("conftest", said, /policies\/\S+\.rego(?::\d+)?/.exec(said)?.[0]);
  }
  const violations = results.flatMap(({ filename, namespace, failures = [], warnings = [] }) => {
    const of = byFile.get(filename);
    if (of === undefined) throw toolFailure("conftest", `its report names the unknown file ${filename}`);
    return [...failures, ...warnings].map(({ msg, metadata }, index) => ({
      of,
      rule: describeRule(rego, namespace, metadata?.query?.split(".").at(-1)),
      message: msg,
      isWarning: index >= failures.length,
    }));
  });
  return { violations, warnings: idlePackages(rego) };
}

function packageOf({ text }: PolicyFile): string {
  return /^\s*package\s+([^\s#]+)/m.exec(text)?.[1] ?? "";
}

/** Several files can add to one rule, and conftest does not say which of them had the message. */
function describeRule(rego: readonly PolicyFile[], namespace: string, name = ""): string {
  const defines = ({ text }: PolicyFile): boolean => new RegExp(`^\\s*${name}\\b`, "m").test(text);
  const paths = rego.filter((file) => packageOf(file) === namespace && defines(file)).map(({ path }) => path);
  return `${namespace}${name && `.${name}`} of ${paths.length === 1 ? paths[0] : `${POLICIES_FOLDER}/`}`;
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

/** Conftest passes a package whose rules have other names. Throws if all packages are like that. */
function idlePackages(rego: readonly PolicyFile[]): string[] {
  const active = new Set(rego.filter(({ text }) => RULE.test(text)).map(packageOf));
  if (active.size === 0) {
    throw new AppError("config", `the policy ${NO_RULE}`, { where: rego[0]?.path, fix: RULE_FIX });
  }
  const isUsed = (name: string): boolean => active.has(name) || rego.some(({ text }) => text.includes(`data.${name}`));
  return rego.flatMap((file) => (isUsed(packageOf(file)) ? [] : `${file.path}: the package ${NO_RULE}`));
}
