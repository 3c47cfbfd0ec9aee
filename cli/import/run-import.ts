import { mkdtemp, realpath, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { definedScope } from "../build/content/default-namespace.ts";
import { combineErrors } from "../build/error-list.ts";
import type { CliContext } from "../context.ts";
import { gitTextOrNull, runGit } from "../git/run-git.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { type SecretSource, sopsReader } from "../sops/secret-sources.ts";
import { type Application, dnsName, newApplication } from "./application.ts";
import { argoApplications } from "./argo/applications.ts";
import { type Conversion, type Converted, convert } from "./convert/convert.ts";
import { type Files, filesOf } from "./convert/draft.ts";
import { nameOf } from "./convert/installed.ts";
import { rolloutYaml } from "./convert/rollout.ts";
import type { Trial } from "./convert/trial-build.ts";
import { attempt } from "./findings.ts";
import { fluxApplications } from "./flux/applications.ts";
import { Charts, type RenderedRelease } from "./old/charts.ts";
import { writtenObjects } from "./old/entry-points.ts";
import { OldFiles, pathOf } from "./old/files.ts";
import { GitSources } from "./old/git-sources.ts";
import { mergeAll } from "./old/helm-values.ts";
import type { OldRepository } from "./old/repository.ts";
import { Variables } from "./old/variables.ts";
import { draftNotes, report } from "./report.ts";
import { requirementsOf, select, withBundleNames } from "./select.ts";
import { Output } from "./write-files.ts";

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
    const converted = await convertAll(
      context,
      { old, root: fleet.root, repository, intoSecret: request.intoSecret },
      all,
      chosen,
    );
    const applications = [...new Set([...chosen, ...converted.map(({ application }) => application)])];
    await write(context, fleet.repository.folder, old, [...new Set([...all, ...applications])], converted);
    const lines = report(applications, converted, request.names.length === 0 ? old.notes : []);
    context.print(old.variables.named(lines));
    const used = new Set(converted.flatMap(({ draft }) => [...draft.variables.values()].map(({ name }) => name)));
    const unused = [...old.variables.unusedNames, ...request.intoSecret.filter((name) => !used.has(name))];
    context.printNotes(
      "warning",
      unused.map((name) => `the option for ${name} has no effect, because no application asks for this value`),
    );
    return applications.every(({ problems }) => problems.length === 0);
  } finally {
    await rm(home, { recursive: true, force: true });
  }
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
  const found = all.filter(({ objects, releases, problems }) => objects.length + releases.length + problems.length > 0);
  old.notes.push(...all.flatMap((each) => (found.includes(each) ? [] : each.notes)));
  if (found.length > 0) return withBundleNames(found);
  const fix =
    "name the top of the checkout, or the folder or chart that has a cluster's first Kustomization or Application";
  const error = new AppError("not-found", "Flux or Argo CD installs no application from here", { where: path, fix });
  throw combineErrors([...old.notes.filter(({ code }) => code === "malformed"), error]);
}

async function convertAll(
  { progress }: CliContext,
  settings: Omit<Conversion, "scopes" | "owners">,
  all: readonly Application[],
  chosen: readonly Application[],
): Promise<Converted[]> {
  const { old } = settings;
  // All charts are rendered first, because one application may have the CRDs of another.
  const rendered = new Map<Application, RenderedRelease[]>();
  for (const application of chosen) {
    const charts: (RenderedRelease | null)[] = [];
    for (const release of application.releases) {
      charts.push(
        await progress.during(`rendering ${release.name}`, () =>
          attempt(application, () => old.charts.render(release)),
        ),
      );
    }
    if (charts.every((each) => each !== null)) rendered.set(application, charts);
  }
  const written = await writtenObjects(old, "CustomResourceDefinition.apiextensions.k8s.io");
  const objects = [...written, ...all.flatMap((each) => each.objects)].map(({ object }) => object);
  objects.push(...[...rendered.values()].flat().flatMap((chart) => chart.rendered));
  const conversion = { ...settings, scopes: new Map(objects.flatMap(definedScope)), owners: new Map() };
  const converted: Converted[] = [];
  const add = async (application: Application, charts: readonly RenderedRelease[]): Promise<void> => {
    const work = () => attempt(application, () => convert(conversion, application, charts));
    const result = await progress.during(`proving ${application.name}`, work);
    if (result !== null) converted.push(result);
  };
  for (const [application, charts] of rendered) await add(application, charts);
  const proved = chosen.filter(({ problems }) => problems.length === 0);
  for (const each of namespaceApplications(proved, new Set(objects.map(nameOf)))) await add(each, []);
  return converted;
}

/** A Namespace that the old tool creates becomes a bundle, because applications may share it. */
function namespaceApplications(applications: readonly Application[], declared: ReadonlySet<string>): Application[] {
  const added = new Map<string, Application>();
  for (const application of applications) {
    for (const object of application.namespaces) {
      const id = nameOf(object);
      if (declared.has(id) || /^(?:default$|kube-)/.test(object.metadata.name)) continue;
      const merged = mergeAll([added.get(id)?.objects[0]?.object, object]) as KubeObject;
      const own =
        added.get(id) ?? newApplication(dnsName(`${object.metadata.name}-namespace`), application.tool, application);
      added.set(id, { ...own, ids: [id], objects: [{ file: "namespace.yaml", line: 1, object: merged }] });
      application.dependsOn = [...application.dependsOn, id];
    }
  }
  return [...added.values()];
}

async function write(
  { journal }: CliContext,
  fleet: string,
  old: OldRepository,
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
  output.setSecrets(secrets);
  await output.write();
}
