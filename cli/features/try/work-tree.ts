import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import type { Labels, VariableValues } from "../../../shared/contract/documents/schema-types.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { RenderedBundle } from "../../../shared/render/render.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import type { CliContext } from "../../context.ts";
import type { SignedHistory } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { renderWithRecord, signedRecord } from "../../inspect/render-for-site.ts";
import type { VersionContent } from "../../inspect/versions.ts";
import { buildWorkTree } from "../../lock/build-work-tree.ts";

export interface BundleFolder {
  repository: Repository;
  /** The folder of the bundle, from the top of the repository. */
  path: string;
  root: TrustedRoot;
  history(name: string): Promise<SignedHistory>;
}

export interface RenderedTree {
  manifest: BundleManifest;
  rendered: RenderedBundle;
}

/** Renders a bundle's files for one site, as they are on disk, and notices when they change. */
export class WorkTree {
  private readonly context: CliContext;
  private readonly folder: BundleFolder;
  private readonly site: string;
  private sources: readonly string[];
  private renderedState = "";

  constructor(context: CliContext, folder: BundleFolder, site: string) {
    this.context = context;
    this.folder = folder;
    this.site = site;
    this.sources = [folder.path];
  }

  /** This polls, because watches miss the changes of many editors and in shared folders. */
  hasChanged(): boolean {
    return this.state() !== this.renderedState;
  }

  async render(): Promise<RenderedTree> {
    const { repository, path, root, history } = this.folder;
    this.renderedState = this.state();
    const tree = await buildWorkTree(this.context, repository, path, root.document, history);
    this.sources = [...new Set([path, ...tree.paths])];
    const { built } = tree;
    const { manifest } = built;
    const record = await signedRecord(repository.folder, this.site, root);
    const values = await rolloutValues(repository.folder, manifest.name, record.labels);
    const version: VersionContent = { ...built, state: "built", document: { body: built.body, signatures: new Map() } };
    return { manifest, rendered: renderWithRecord(version, record, { ...root, document: tree.root }, values) };
  }

  private state(): string {
    const paths = [...this.sources, "rollouts", `sites/${this.site}.json`];
    return paths.map((path) => stateOf(join(this.folder.repository.folder, path))).join();
  }
}

function stateOf(path: string): string {
  try {
    const stats = statSync(path);
    if (!stats.isDirectory()) return `${path} ${stats.size} ${stats.ctimeMs} ${stats.mtimeMs}`;
    const entries = readdirSync(path, { withFileTypes: true }).filter((entry) => !entry.isSymbolicLink());
    return entries.map(({ name }) => stateOf(join(path, name))).join();
  } catch {
    // An editor may replace a file while it is read.
    return "";
  }
}

/** Returns the values of the rollout that selects the site. An exclusive one goes first. */
async function rolloutValues(folder: string, bundle: string, labels: Labels): Promise<VariableValues> {
  const selecting: Rollout[] = [];
  for (const name of (await listFolder(join(folder, "rollouts"))).filter((each) => each.endsWith(".yaml"))) {
    const bytes = readFileSync(join(folder, "rollouts", name));
    // A broken file of another bundle must not stop the trial.
    if (!bytes.includes(bundle)) continue;
    const { spec } = openRolloutFile(bytes, `rollouts/${name}`);
    if (spec.bundle === bundle && matchesLabels(spec.sites, labels)) selecting.push(spec);
  }
  return (selecting.find(({ exclusive }) => exclusive) ?? selecting[0])?.values ?? {};
}
