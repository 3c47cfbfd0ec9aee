import { mkdtemp, realpath, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { combineErrors } from "../build/error-list.ts";
import type { CliContext } from "../context.ts";
import { gitTextOrNull, runGit } from "../git/run-git.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { type SecretSource, sopsReader } from "../sops/secret-sources.ts";
import type { Application } from "./application.ts";
import { argoApplications } from "./argo/applications.ts";
import type { Conversion, Converted } from "./convert/convert.ts";
import { convertAll } from "./convert/convert-all.ts";
import { type Files, filesOf } from "./convert/draft.ts";
import { rolloutYaml } from "./convert/rollout.ts";
import type { Trial } from "./convert/trial-build.ts";
import { attempt, finding } from "./findings.ts";
import { fluxApplications } from "./flux/applications.ts";
import { Charts } from "./old/charts.ts";
import { OldFiles, pathOf } from "./old/files.ts";
import { GitSources } from "./old/git-sources.ts";
import type { OldRepository } from "./old/repository.ts";
import { Variables } from "./old/variables.ts";
import { draftNotes, report } from "./report.ts";
import { notesNear, notesOnGone, requirementsOf, select, withBundleNames } from "./select.ts";
import { Output, readOwners } from "./write-files.ts";

export interface ImportRequest {
  path: string;
  names: readonly string[];
  /** A variable without a value here is decrypted. */
  publicValues: ReadonlyMap<string, string | undefined>;
  intoSecret: readonly string[];
}

/** Writes nothing before all applications are converted. Returns false if some have problems. */
export async function runImport(context: CliContext, fleet: Trial, request: ImportRequest): Promise<boolean> {
  const home = await realpath(await mkdtemp(join(tmpdir(), "skerry-import-")));
  try {
    const old = await openOld(context, home, request);
    const all = await context.progress.during("reading the applications", () => findApplications(old, request));
    const chosen = select(all, request.names);
    const repository = { ...fleet.repository, folder: join(home, "drafts") };
    await runGit(home, ["init", "--quiet", repository.folder]);
    const owners = await readOwners(fleet.repository.folder);
    const earlier = new Set([...owners.values()].map(({ bundle }) => bundle));
    const converted = await convertAll(
      context,
      { old, root: fleet.root, repository, owners, intoSecret: request.intoSecret },
      all,
      chosen,
    );
    const applications = [...new Set([...chosen, ...converted.map(({ application }) => application)])];
    await write(context, fleet.repository.folder, { old, owners }, [...new Set([...all, ...applications])], converted);
    const notes =
      request.names.length > 0 ? notesNear(chosen, old.notes) : [...old.notes, ...notesOnGone(earlier, applications)];
    context.print(old.variables.named(report(applications, converted, notes)));
    context.printNotes("warning", unusedOptions(old, request, converted));
    return applications.every(({ problems }) => problems.length === 0);
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

function unusedOptions(
  { variables }: OldRepository,
  { intoSecret }: ImportRequest,
  converted: readonly Converted[],
): string[] {
  const used = new Set(converted.flatMap(({ draft }) => [...draft.variables.values()].map(({ name }) => name)));
  const unused = [...variables.unusedNames, ...intoSecret.filter((name) => !used.has(name))];
  return unused.map((name) => `the option for ${name} has no effect, because no application asks for this value`);
}

async function openOld(
  { env }: CliContext,
  home: string,
  { path, publicValues }: ImportRequest,
): Promise<OldRepository> {
  if (!(await stat(path).catch(() => null))?.isDirectory()) {
    throw new AppError("not-found", "there is no such folder", {
      where: path,
      fix: "clone the old repository, and name its folder",
    });
  }
  const folder = await realpath(path);
  const checkout = (await gitTextOrNull(folder, ["rev-parse", "--show-toplevel"])) ?? folder;
  const files = new OldFiles(home);
  await files.copy(checkout, ".");
  const variables = new Variables(publicValues, sopsReader(checkout, env));
  const sources = new GitSources(files, checkout, await gitTextOrNull(checkout, ["remote", "get-url", "origin"]));
  return {
    files,
    sources,
    variables,
    charts: new Charts(files, variables, env),
    entry: pathOf(relative(checkout, folder)),
    env,
    notes: [],
  };
}

async function findApplications(old: OldRepository, { path, names }: ImportRequest): Promise<Application[]> {
  const all = [...(await fluxApplications(old)), ...(await argoApplications(old, names))];
  const found = all.filter(
    ({ objects, releases, problems }) =>
      objects.some((each) => !each.isOnlyForFlux) || releases.length + problems.length > 0,
  );
  for (const { notes, objects } of all.filter((each) => !found.includes(each))) {
    const message = "an object is left out, because only Flux reads it";
    old.notes.push(...notes, ...objects.map((each) => finding(each, message, "check that you can do without it")));
  }
  if (found.length > 0) return withBundleNames(found);
  const fix =
    "name the top of the checkout, or the folder or chart that has a cluster's first Kustomization or Application";
  const error = new AppError("not-found", "Flux or Argo CD installs no application from here", { where: path, fix });
  throw combineErrors([...old.notes.filter(({ code }) => code === "malformed"), error]);
}

async function write(
  { journal }: CliContext,
  fleet: string,
  { old, owners }: Pick<Conversion, "old" | "owners">,
  all: readonly Application[],
  converted: readonly Converted[],
): Promise<void> {
  const proved = converted.flatMap(({ draft, comparison }) => (comparison === null ? [] : [draft.name]));
  const requirements = requirementsOf(all, new Set([...proved, ...(await listFolder(join(fleet, "bundles")))]));
  const sites = (await readSiteRecords(fleet)).filter(({ retired }) => retired !== true);
  const output = new Output(fleet, journal);
  const secrets: Record<string, Record<string, SecretSource>> = {};
  for (const { application, draft, comparison } of converted) {
    const { name, problems } = application;
    const own = filesOf(draft, { requires: requirements.get(name) ?? [], takeover: comparison?.takeover ?? [] });
    const files: Files = new Map([...own].map(([path, content]) => [`bundles/${name}/${path}`, content]));
    files.set(`rollouts/${name}.yaml`, rolloutYaml(name, sites));
    if (problems.length === 0) await attempt(application, () => output.addBundle(name, files));
    const notes = old.variables.named(draftNotes(application));
    output.setDraft(name, problems.length > 0 && draft.files.size > 0 ? files.set("NOTES.txt", notes) : new Map());
    for (const [variable, { source }] of problems.length === 0 ? draft.variables : []) {
      if (source !== undefined)
        secrets[name] = { ...secrets[name], [variable]: { ...source, file: old.files.original(source.file) } };
    }
  }
  output.setOwners(owners);
  output.setSecrets(secrets);
  await output.write();
}
