/** This file runs the policies of the fleet repository on a version, before it is signed. */
import { join } from "node:path";
import { parseDocument } from "yaml";
import { openRolloutFile } from "../../hub/common/repository/open-rollout-file.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { formatRef, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { BuiltBundle } from "../build/build-bundle.ts";
import { locationIn } from "../build/content/manifests.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import type { CliContext } from "../context.ts";
import type { Repository } from "../git/repository.ts";
import { inOneLine } from "../run-process.ts";
import { readBytes } from "../sign/signed-files.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { runConftest } from "./conftest.ts";
import { runKyverno } from "./kyverno.ts";
import { type Findings, type PolicyTool, policyTool, type Violation } from "./policy-tool.ts";
import { type PolicySource, readPolicies } from "./read-policies.ts";
import { NAMED_SITES, type RolloutValues, siteObjects } from "./site-objects.ts";

/** A version that was built earlier has no `sources`. */
type Version = Pick<BuiltBundle, "manifest" | "files"> & Partial<Pick<BuiltBundle, "sources">>;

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
  const { manifest } = version;
  if (manifest.remove === true) return;
  const errors = new ErrorList();
  const policies = await readPolicies(repository, from, errors);
  context.printNotes("warning", policies.warnings);
  if (policies.rego.length + policies.kyverno.length + errors.sorted().length === 0) return;
  const { folder } = repository;
  const files = version.files.map(({ path, bytes }) => ({
    path,
    object: JSON.parse(Buffer.from(bytes).toString()) as KubeObject,
  }));
  const rollouts = await readRollouts(folder, manifest.name);
  const { objects, warnings } = siteObjects(manifest, files, await readSiteRecords(folder), rollouts);
  const tools = new Map<"conftest" | "kyverno", (run: PolicyTool) => Promise<Findings>>();
  if (policies.rego.length > 0) tools.set("conftest", (run) => runConftest(run, policies, objects, errors));
  if (policies.kyverno.length > 0) tools.set("kyverno", (run) => runKyverno(run, policies.kyverno, objects, errors));
  const findings: Findings[] = [{ violations: [], warnings }];
  for (const [name, check] of tools) {
    const work = async () => findings.push(await check(await policyTool(name, context.env)));
    await errors.attempt(() => context.progress.during(`running ${name}`, work), 0);
  }
  const violations = findings.flatMap((each) => each.violations);
  const isFault = ({ isWarning, of }: Violation): boolean => !isWarning && !of.isUnused;
  errors.add(asErrors(violations.filter(isFault), version));
  const tolerated = asErrors(
    violations.filter((each) => !isFault(each)),
    version,
  );
  context.printNotes(
    "warning",
    findings.flatMap((each) => each.warnings),
  );
  context.printNotes("warning", tolerated.map(({ where, message }) => `${where}: ${message}`).toSorted());
  const faults = errors.sorted();
  if (faults.length > 0) throw combineErrors(faults);
  const count = `${objects.length} distinct object${objects.length === 1 ? "" : "s"}`;
  context.print(`${manifest.name} passes the policies: ${[...tools.keys()].join(" and ")} checked ${count}`);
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
