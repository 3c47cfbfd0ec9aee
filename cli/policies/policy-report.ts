/** This file decides which findings stop a release, and puts all of them into words. */
import { AppError } from "../../shared/errors.ts";
import { formatRef, refOf } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { BuiltBundle } from "../build/build-bundle.ts";
import { locationIn } from "../build/content/manifests.ts";
import { inOneLine } from "../run-process.ts";
import { type PolicySettings, SETTINGS_FILE } from "./policy-settings.ts";
import type { Findings, Gap, Violation } from "./policy-tool.ts";
import { NAMED_SITES } from "./site-objects.ts";

/** A version that was built earlier has no `sources`. */
export type Version = Pick<BuiltBundle, "manifest" | "files"> & Partial<Pick<BuiltBundle, "sources">>;

export interface PolicyReport {
  unused: string[];
  counts: string[];
  warnings: string[];
  faults: AppError[];
  /** This is the last line, for a version that may be signed. */
  verdict: string;
}

/** `checked` says which tools have checked how many objects. */
export function policyReport(
  version: Version,
  findings: Findings,
  { folder, isStrict }: PolicySettings,
  checked: string,
): PolicyReport {
  const { violations, gaps, rules } = findings;
  const { name } = version.manifest;
  const isSerious = ({ isWarning, of }: Violation): boolean => !isWarning && !of.isUnused;
  const stops = (violation: Violation): boolean => isSerious(violation) && (isStrict || !violation.needsStrict);
  const isFatal = ({ isWarning }: Gap): boolean => isStrict && !isWarning;
  const idle = rules.filter(({ judged }) => judged === 0).map(({ title }) => title);
  const tolerated = asErrors(
    violations.filter((each) => !stops(each)),
    version,
  );
  const warnings = new Set([
    ...findings.warnings,
    ...(idle.length > 0 ? [`these rules judged no object of ${name}: ${idle.join(", ")}`] : []),
    ...gaps.filter((gap) => !isFatal(gap)).map(({ where, message, fix }) => `${where}: ${message}; ${fix}`),
    ...tolerated.map(({ where, message }) => `${where}: ${message}`).toSorted(),
  ]);
  const verdict = (): string => {
    if (violations.some(isSerious) || gaps.some(({ isWarning }) => !isWarning))
      return `${name} does not pass strict checks; \`strict: true\` in ${SETTINGS_FILE} would stop its release`;
    if (gaps.length > 0 || violations.some(({ isError }) => isError))
      return `the policies have not checked ${name} completely; see the warnings`;
    if (idle.length === rules.length) return `no rule in ${folder}/ has judged an object of ${name}`;
    return `${name} passes the policies: ${checked}`;
  };
  return {
    unused: [...Map.groupBy(findings.unused, ({ reason }) => reason)].map(
      ([reason, files]) => `${[...new Set(files.map(({ where }) => where))].join(", ")} (${reason})`,
    ),
    counts: rules
      .filter(({ judged }) => judged > 0)
      .map(({ title, judged }) => `${title} judged ${judged} object${judged === 1 ? "" : "s"}`),
    warnings: [...warnings],
    faults: [
      ...asErrors(violations.filter(stops), version),
      ...gaps.filter(isFatal).map(({ where, message, fix }) => new AppError("config", message, { where, fix })),
    ],
    verdict: verdict(),
  };
}

/** A violation that several forms of an object share is one error, which names their sites. */
function asErrors(violations: readonly Violation[], { sources = [] }: Version): AppError[] {
  const groups = Map.groupBy(violations, ({ of, rule, message }) => JSON.stringify([of.path, rule, message]));
  return [...groups.values()].map((group) => {
    const {
      of,
      rule,
      message,
      pointer = "",
      fix = "change the object, or add an exception to the policy",
    } = group[0] as Violation;
    const sites = [...new Set(group.flatMap((each) => [...each.of.sites]))].toSorted();
    const source = sources.find(({ path }) => path === of.path);
    const where =
      source === undefined ? `files/${of.path} ${formatRef(refOf(of.object))}` : locationIn(source, pointer);
    const overlays = sources
      .filter(({ path }) => group.every((each) => each.of.patches.includes(path)))
      .map((patch) => patch.where(pointer))
      .filter((place) => place !== source?.where(""));
    const who =
      listFirst(sites, NAMED_SITES) + (overlays.length > 0 ? `, with the overlay ${overlays.join(" and ")}` : "");
    return new AppError("policy", `the rule ${rule} fails for ${who}: ${inOneLine(message)}`, { where, fix });
  });
}
