/** This file decides which findings stop a release, and puts all of them into words. */

import { AppError } from "../../../shared/errors.ts";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import type { BuiltBundle } from "../../build/build-bundle.ts";
import { locationIn } from "../../build/content/manifests.ts";
import { inOneLine } from "../../run-process.ts";
import { type PolicySettings, SETTINGS_FILE } from "./policy-settings.ts";
import type { Findings, Gap, RuleCount, Violation } from "./policy-tool.ts";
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
    if (violations.some(({ isHiddenByDigest }) => isHiddenByDigest))
      return `${name} violates no rule only because its images have digests; see the warnings`;
    const doubtful = rules.filter(({ judged, doubt }) => judged > 0 && doubt !== undefined).length;
    const limit = doubtful === 0 ? "" : `, but Skerry cannot check ${formatCount(doubtful, "rule")}`;
    return `${name} passes the policies: ${checked}${limit}`;
  };
  return {
    unused: [...Map.groupBy(findings.unused, ({ reason }) => reason)].map(
      ([reason, files]) => `${[...new Set(files.map(({ where }) => where))].join(", ")} (${reason})`,
    ),
    counts: rules.flatMap(countLines),
    warnings: [...warnings],
    faults: [
      ...asErrors(violations.filter(stops), version),
      ...gaps.filter(isFatal).map(({ where, message, fix }) => new AppError("config", message, { where, fix })),
    ],
    verdict: verdict(),
  };
}

function countLines({ title, judged, exempt = 0, doubt }: RuleCount): string[] {
  const objects = formatCount(judged, "object");
  const count =
    doubt === undefined
      ? `${title} judged ${objects}`
      : `${title} ran on ${objects}, but Skerry cannot check that it is able to fail, because ${doubt}`;
  return [
    ...(judged > 0 ? [count] : []),
    ...(exempt > 0 ? [`an exception exempts ${formatCount(exempt, "object")} from ${title}`] : []),
  ];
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
      isHiddenByDigest,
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
    const result = isHiddenByDigest
      ? `would fail for ${who}, but the digest of an image hides its tag from the rule`
      : `fails for ${who}`;
    return new AppError("policy", `the rule ${rule} ${result}: ${inOneLine(message)}`, { where, fix });
  });
}
