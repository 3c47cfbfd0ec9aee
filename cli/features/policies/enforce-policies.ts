/** This file runs the policies of the fleet repository on a version, before it is signed. */
import { join } from "node:path";
import { parseDocument } from "yaml";
import type { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import type { CliContext } from "../../context.ts";
import type { Repository } from "../../git/repository.ts";
import { readBytes } from "../../sign/signed-files.ts";
import { readSiteRecords } from "../../sign/write-site-records.ts";
import { runConftest } from "./conftest.ts";
import { runKyverno } from "./kyverno.ts";
import { readPolicyFiles } from "./policy-files.ts";
import { policyReport, type Version } from "./policy-report.ts";
import { type PolicySource, readPolicySettings } from "./policy-settings.ts";
import { type Findings, MissingTool, mergeFindings, policyTool, type Violation } from "./policy-tool.ts";
import { type RolloutValues, type SiteObject, siteObjects } from "./site-objects.ts";
import { type Policies, sortPolicies } from "./sort-policies.ts";
import { hiddenByDigests, withoutDigests } from "./without-digests.ts";

/**
 * Does nothing in a fleet without policies. Throws all errors at once: `policy` for a violation,
 * and `config` for a missing tool or a policy that cannot run.
 */
export async function enforcePolicies(
  context: CliContext,
  repository: Repository,
  version: Version,
  from: PolicySource = "commit",
): Promise<void> {
  const { notes, unused, warnings, faults } = await judgeByPolicies(context, repository, version, from);
  context.printNotes("unused", unused);
  context.printNotes("warning", warnings);
  context.print(notes);
  if (faults.length > 0) throw combineErrors(faults);
}

/** `notes` say what the policies have checked, and `unused` which of their files have no effect. */
export async function judgeByPolicies(
  context: CliContext,
  repository: Repository,
  version: Version,
  from: PolicySource = "commit",
): Promise<{ notes: string[]; unused: string[]; warnings: string[]; faults: AppError[] }> {
  const settings = version.manifest.remove === true ? null : await readPolicySettings(repository, from);
  const files = settings && (await readPolicyFiles(repository, settings, from));
  if (settings === null || files === null) return { notes: [], unused: [], warnings: [], faults: [] };
  const [readErrors, runErrors] = [new ErrorList(), new ErrorList()];
  readErrors.add(files.faults);
  const { policies, samples, ...notes } = await sortPolicies(settings.folder, files, readErrors);
  const none = { objects: [], warnings: [] };
  const hasRules = policies.rego.length + policies.kyverno.length > 0;
  const { objects, warnings } = hasRules ? await runErrors.attempt(() => objectsOf(repository, version), none) : none;
  // Without strict checks, a release that passed with the samples of tests still passes.
  const usesSamples = !settings.isStrict && samples.data.length + samples.kyverno.length > 0;
  const found = await runTools(context, policies, objects, usesSamples ? new ErrorList() : runErrors);
  if (usesSamples) {
    const [data, kyverno] = [
      [...policies.data, ...samples.data],
      [...policies.kyverno, ...samples.kyverno],
    ];
    const { violations } = await runTools(context, { ...policies, data, kyverno }, objects, runErrors);
    const isNew = ({ of, rule, message }: Violation): boolean =>
      !violations.some((each) => each.of === of && each.rule === rule && each.message === message);
    found.violations = [
      ...violations,
      ...found.violations.filter(isNew).map((each) => ({ ...each, needsStrict: true })),
    ];
  }
  const ofTags = await judgeTags(context, policies, objects, found);
  const errors = [...readErrors.sorted(), ...runErrors.sorted()];
  // Where no rule can stop a release, only strict checks refuse a rule that the tool cannot run.
  const brokenRules = runErrors.sorted().filter((error) => settings.isStrict && !(error instanceof MissingTool));
  const fatal = files.isEnforcing ? errors : brokenRules;
  const gaps = errors
    .filter((error) => !fatal.includes(error))
    .map(({ where = `${settings.folder}/`, message, fix = "correct or move it" }) => ({
      where,
      message,
      fix,
      isWarning: true,
    }));
  const checked = `${found.tools.join(" and ")} checked ${objects.length} distinct object${objects.length === 1 ? "" : "s"}`;
  const report = policyReport(version, mergeFindings(notes, { warnings, gaps }, found, ofTags), settings, checked);
  const faults = new ErrorList();
  faults.add([...fatal, ...report.faults]);
  return {
    notes: [...report.counts, ...(faults.sorted().length > 0 ? [] : [report.verdict])],
    unused: report.unused,
    warnings: report.warnings,
    faults: faults.sorted(),
  };
}

/** Runs the policies once more, on images without digests. All findings of this run only warn. */
async function judgeTags(
  context: CliContext,
  policies: Policies,
  objects: readonly SiteObject[],
  first: Findings,
): Promise<Partial<Findings>> {
  const input = first.rules.length === 0 ? null : withoutDigests(policies, objects);
  if (input === null) return {};
  const errors = new ErrorList();
  const { violations } = await runTools(context, input.policies, input.objects, errors);
  return {
    violations: hiddenByDigests(first.violations, violations),
    gaps: errors.sorted().map(({ where = `${policies.folder}/`, message }) => ({
      where,
      message: `the images were not judged without their digests, because ${message}`,
      fix: "check their tags yourself",
      isWarning: true,
    })),
  };
}

async function runTools(
  { env, progress }: CliContext,
  policies: Policies,
  objects: readonly SiteObject[],
  errors: ErrorList,
): Promise<Findings & { tools: string[] }> {
  const results = new Map<string, Findings>();
  for (const [name, check, files] of [
    ["conftest", runConftest, policies.rego],
    ["kyverno", runKyverno, policies.kyverno],
  ] as const) {
    if (files.length === 0 || objects.length === 0) continue;
    const work = (): Promise<Findings> => check(policyTool(name, policies.folder, env), policies, objects, errors);
    results.set(name, await errors.attempt(() => progress.during(`running ${name}`, work), mergeFindings()));
  }
  const tools = [...results].flatMap(([name, { rules }]) => (rules.length > 0 ? name : []));
  return { ...mergeFindings(...results.values()), tools };
}

async function objectsOf(
  { folder }: Repository,
  { manifest, files }: Version,
): Promise<ReturnType<typeof siteObjects>> {
  const parsed = files.map(({ path, bytes }) => ({
    path,
    object: JSON.parse(Buffer.from(bytes).toString()) as KubeObject,
  }));
  return siteObjects(manifest, parsed, await readSiteRecords(folder), await readRollouts(folder, manifest.name));
}

/** A broken rollout file of another bundle must not stop this one. */
async function readRollouts(folder: string, bundle: string): Promise<RolloutValues[]> {
  const rollouts: RolloutValues[] = [];
  for (const name of (await listFolder(join(folder, "rollouts"))).filter((each) => each.endsWith(".yaml"))) {
    const bytes = await readBytes(join(folder, "rollouts", name));
    if (parseDocument(bytes.toString(), { schema: "failsafe" }).get("bundle") !== bundle) continue;
    rollouts.push(openRolloutFile(bytes, `rollouts/${name}`).spec);
  }
  return rollouts;
}
