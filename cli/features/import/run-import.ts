import { mkdtemp, realpath, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import type { CliContext } from "../../context.ts";
import { gitTextOrNull, runGit } from "../../git/run-git.ts";
import { relativePath } from "../../relative-path.ts";
import { sopsReader } from "../sops/secret-sources.ts";
import { type Application, formatPlace } from "./application.ts";
import { LIST_FIX } from "./argo/cluster-list.ts";
import { type Converted, isImported } from "./convert/convert.ts";
import { convertAll } from "./convert/convert-all.ts";
import type { Trial } from "./convert/trial-build.ts";
import { findApplications } from "./find-applications.ts";
import { nextSteps } from "./next-steps.ts";
import { basesByBundle } from "./old/bases.ts";
import { Charts } from "./old/charts.ts";
import { OldFiles, pathOf } from "./old/files.ts";
import { GitSources } from "./old/git-sources.ts";
import { notesOnTemplates } from "./old/left-out.ts";
import { type ArgoCluster, clustersOutside, type OldRepository } from "./old/repository.ts";
import { Variables } from "./old/variables.ts";
import { report } from "./report.ts";
import { notesNear, notesOnGone, select } from "./select.ts";
import { writeBundles } from "./write-bundles.ts";
import { readLayout, readOwners } from "./write-files.ts";

export interface ImportRequest {
  path: string;
  names: readonly string[];
  /** A variable without a value here is decrypted. */
  publicValues: ReadonlyMap<string, string | undefined>;
  intoSecret: readonly string[];
  argoClusters: readonly ArgoCluster[];
}

/** Writes nothing before all applications are converted. Returns false if some have problems. */
export async function runImport(context: CliContext, fleet: Trial, request: ImportRequest): Promise<boolean> {
  const home = await realpath(await mkdtemp(join(tmpdir(), "skerry-import-")));
  try {
    const old = await openOld(context, home, request, fleet.repository.folder);
    const { applications: all, clusters } = await context.progress.during("reading the applications", () =>
      findApplications(old, request.path, request.names),
    );
    const chosen = select(all, request.names);
    const repository = { ...fleet.repository, folder: join(home, "drafts") };
    await runGit(home, ["init", "--quiet", repository.folder]);
    const owners = await readOwners(fleet.repository.folder);
    const earlier = new Set([...owners.values()].flatMap((own) => [...own.values()].map(({ bundle }) => bundle)));
    const conversion = {
      old,
      root: fleet.root,
      repository,
      owners,
      bases: basesByBundle(old, all),
      intoSecret: request.intoSecret,
      clusters: clusters.size,
    };
    const converted = await convertAll(context, conversion, all, chosen);
    const applications = [...new Set([...chosen, ...converted.flatMap((each) => each.applications)])];
    const results = { all: [...new Set([...all, ...applications])], converted, clusters };
    const joining = await writeBundles(context.journal, fleet.repository.folder, conversion, results);
    const notes =
      request.names.length > 0
        ? notesNear(chosen, old.notes)
        : [...old.notes, ...notesOnTemplates(old), ...notesOnGone(earlier, applications)];
    context.print(old.variables.named(report(applications, converted, notes)));
    context.print(nextSteps(converted.filter(isImported), joining));
    context.printNotes("warning", [
      ...unusedOptions(old, request, converted),
      ...otherClusters(old, request, joining === null),
      ...(joining === null ? [] : [...valuesForAll(old, request), ...joining.listWarnings]),
      ...clustersInNames(all, request),
    ]);
    return applications.every(({ problems }) => problems.length === 0);
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

function otherClusters(old: OldRepository, { path }: ImportRequest, isSingle: boolean): string[] {
  const { entry } = old;
  const others = clustersOutside(old, entry);
  if (others.length === 0) return [];
  const effect = isSingle ? `every site would get the values of ${entry}` : "this import has left them out";
  const command = shellLine("skerry", "import", join(path, relativePath(entry, ".")));
  return [
    `the repository also has the clusters ${listFirst(others, 5)}, and ${effect}; to import all, run \`${command}\``,
  ];
}

function valuesForAll({ variables }: OldRepository, { publicValues }: ImportRequest): string[] {
  return [...publicValues]
    .filter(([name, value]) => value !== undefined && !variables.unusedNames.has(name))
    .map(([name]) => `--public gives all clusters the same value of ${name}; check that none has another`);
}

/** Without Argo CD's list, a cluster is named after its host, which Applications rarely repeat. */
function clustersInNames(all: readonly Application[], { argoClusters }: ImportRequest): string[] {
  const remote = all.filter(({ tool, target }) => tool === "Argo CD" && target !== undefined);
  const split = [...Map.groupBy(remote, formatPlace)].filter(([, same]) => {
    const bundles = new Set(same.map(({ name }) => name)).size;
    return bundles > 1 && bundles === new Set(same.map(({ cluster }) => cluster)).size && bundles === same.length;
  });
  return (argoClusters.length > 0 ? [] : split).map(
    ([place]) =>
      `the ApplicationSet in ${place} has become one bundle for each cluster; if their names have those of the clusters, ${LIST_FIX} to get one bundle`,
  );
}

function unusedOptions(
  { variables }: OldRepository,
  { intoSecret }: ImportRequest,
  converted: readonly Converted[],
): string[] {
  const used = new Set(
    converted
      .flatMap(({ draft }) => [...draft.sites.values()])
      .flatMap((site) => [...site.variables.values()].map(({ name }) => name)),
  );
  const unused = [...variables.unusedNames, ...intoSecret.filter((name) => !used.has(name))];
  return unused.map((name) => `the option for ${name} has no effect, because no application asks for this value`);
}

async function openOld(
  { env }: CliContext,
  home: string,
  { path, publicValues, argoClusters }: ImportRequest,
  fleet: string,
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
  const origin = await gitTextOrNull(checkout, ["remote", "get-url", "origin"]);
  const sources = new GitSources(files, checkout, origin);
  return {
    files,
    sources,
    variables,
    charts: new Charts(files, variables, env),
    checkout,
    entry: pathOf(relativePath(checkout, folder)),
    env,
    argoClusters,
    clusterFolders: new Map(),
    environments: new Map(),
    fleet: await readLayout(fleet, origin ?? checkout),
    included: new Set(),
    filesByCluster: new Map(),
    built: new Map(),
    inputs: new Map(),
    downloads: new Map(),
    notes: [],
  };
}
