import { delegationFor } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import type { VersionContent as VersionFiles } from "../../shared/mirror/compare-versions.ts";
import type { Journal, SignedDocument } from "../../shared/ports.ts";
import { signedDocuments, siteOfPath } from "../../shared/repository/document-files.ts";
import { verifyFleetHead } from "../../shared/verify/fleet-head.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import { checkFiles, readFiles, readVersions } from "./bundle-versions.ts";
import { isLaneEarly } from "./early-lane.ts";
import { type PollResult, pollResult } from "./poll-result.ts";
import type {
  AcceptedHead,
  AcceptedRecord,
  BundleVersion,
  FleetSource,
  RepositoryState,
  RolloutFile,
  VersionContent,
} from "./repository-state.ts";
import { readRolloutFiles } from "./rollout-file.ts";
import {
  acceptRecord,
  extendRoots,
  recheckRecord,
  refusalOrThrow,
  rootsBefore,
  verifyEach,
} from "./signed-documents.ts";

export interface RepositoryOptions {
  source: FleetSource;
  journal: Journal;
  /** The SHA-256 of the pinned root. */
  digest: string;
  /** The stored roots and records, which the caller has verified. */
  roots: readonly AcceptedRoot[];
  records: ReadonlyMap<string, AcceptedRecord>;
}

type RepositoryFiles = Awaited<ReturnType<FleetSource["files"]>>;

/**
 * Reads the fleet repository: each poll fetches and verifies the branches that changed. An accepted
 * document stays in use if its successor is refused, or if it is deleted.
 */
export class RepositoryReader {
  /** The result of the last poll that has reached the Git server, or null before that. */
  result: PollResult | null = null;
  private readonly options: RepositoryOptions;
  private roots: readonly AcceptedRoot[];
  private earlierRoots: readonly AcceptedRoot[] = [];
  private readonly records: Map<string, AcceptedRecord>;
  private readonly bundles = new Map<string, Map<string, BundleVersion>>();
  /** This is false if the last attempt to fetch the roots has failed, before any was verified. */
  private hasFetchedRoots = false;
  private lacksNewestRoot = false;
  private lacksBranches: readonly string[] = [];
  private signedHead: AcceptedHead | null = null;
  private rollouts: ReadonlyMap<string, RolloutFile> | null = null;
  private mainCommits: RepositoryState["mainCommits"] = [];
  private readonly refusals = new Map<string, AppError>();
  /** The heads that were read with the newest root, by branch. */
  private readonly readHeads = new Map<string, string>();
  /** Caches the versions by bundle, and then by their id in the source. */
  private readonly readVersionsByBundle = new Map<string, Map<string, BundleVersion & { version: string }>>();
  /**
   * Whether anything changed since the last state was returned. This outlives a poll, because a
   * poll that fails halfway may already have changed something.
   */
  private hasChanged = false;

  constructor(options: RepositoryOptions) {
    this.options = options;
    this.roots = options.roots;
    this.records = new Map(options.records);
  }

  get root(): TrustedRoot | null {
    return this.roots.at(-1)?.root ?? null;
  }

  /**
   * Returns null if nothing changed. If it throws `unreachable`, the next poll continues where this
   * poll stopped. Other errors appear among the state's refusals, and the next poll tries again.
   */
  async poll(): Promise<RepositoryState | null> {
    const heads = await this.fetch((source) => source.heads());
    await this.readBranch("trust", heads, async (head) => {
      await this.readRoots(head);
      await this.readSignedHead(head);
    });
    const root = this.roots.at(-1);
    if (root === undefined) return this.takeState(heads, false);
    await this.recheckRecords(root);
    const branches = [...heads.keys()].toSorted();
    const recordBranches = branches.filter((branch) => /^sites-[0-9a-f]$/.test(branch));
    await this.readRecordBranches(recordBranches, heads, root);
    for (const branch of branches.filter((name) => name.startsWith("bundles/"))) {
      await this.readBranch(branch, heads, (head) => this.readBundle(branch, head, root));
    }
    // A missing `main` does not delete the rollouts.
    await this.readBranch("main", heads, (head) => this.readRollouts(head, root));
    await this.checkNamedVersions(root);
    this.findMissingBranches(heads);
    return this.takeState(
      heads,
      recordBranches.every((branch) => this.readHeads.get(branch) === heads.get(branch)),
    );
  }

  /** Reads the files of a version that a poll has accepted. Call it only between two polls. */
  async filesOf(bundle: string, version: string): Promise<VersionFiles> {
    const { root } = this;
    const published = this.bundles.get(bundle)?.get(version);
    if (root === null || published === undefined)
      throw new AppError("not-found", `the fleet repository has no ${bundle} ${version}`);
    if (published.kind === "refused") throw published.error;
    return await readFiles(this.options.source, bundle, published, root);
  }

  /** People may delete the branch of a bundle that no rollout file names any more. */
  private findMissingBranches(heads: ReadonlyMap<string, string>): void {
    const named = [...(this.rollouts?.values() ?? [])].flatMap((file) =>
      file.kind === "refused" ? [] : file.spec.bundle,
    );
    const missing = [...new Set(named)].filter((bundle) => !heads.has(`bundles/${bundle}`));
    this.hasChanged ||= missing.join() !== this.lacksBranches.join();
    this.lacksBranches = missing;
  }

  private takeState(heads: ReadonlyMap<string, string>, hasAllRecords: boolean): RepositoryState | null {
    this.result = pollResult(heads, this.refusals, this.records, this.hasFetchedRoots);
    if (!this.hasChanged) return null;
    this.hasChanged = false;
    return {
      roots: this.roots,
      ...(this.lacksNewestRoot && { lacksNewestRoot: true }),
      ...(this.lacksBranches.length > 0 && { lacksBranches: this.lacksBranches }),
      earlierRoots: this.earlierRoots,
      records: new Map(this.records),
      head: this.signedHead,
      bundles: new Map([...this.bundles].map(([name, versions]) => [name, new Map(versions)])),
      rollouts: hasAllRecords ? this.rollouts : null,
      mainCommits: this.mainCommits,
      refusals: new Map(this.refusals),
    };
  }

  /** Reads a branch if its head is new. If that fails, the next poll tries again. */
  private async readBranch(
    branch: string,
    heads: ReadonlyMap<string, string>,
    read: (head: string) => Promise<void>,
  ): Promise<void> {
    const head = heads.get(branch);
    if (head === undefined || this.readHeads.get(branch) === head) return;
    try {
      await read(head);
    } catch (error) {
      this.refuse(branch, refusalOrThrow(error));
      // A force push back to the last good head must end the refusal.
      this.readHeads.delete(branch);
      return;
    }
    this.refusals.delete(branch);
    this.readHeads.set(branch, head);
    this.hasChanged = true;
  }

  private async readRoots(head: string): Promise<void> {
    const { digest } = this.options;
    this.hasFetchedRoots = false;
    // All roots are fetched, to detect a second document with the number of an accepted root.
    const documents = await this.fetch((source) => source.roots(head, 0));
    this.hasFetchedRoots = true;
    const { roots, refused } = extendRoots(this.roots, documents, digest);
    if (roots.length > this.roots.length) {
      // Everything is verified again with the new keys.
      this.signedHead = null;
      this.readHeads.clear();
      this.readVersionsByBundle.clear();
    }
    this.roots = roots;
    const newest = roots.at(-1)?.document.body;
    this.lacksNewestRoot = newest !== undefined && documents.every(({ body }) => Buffer.compare(body, newest) !== 0);
    const [pinned] = roots;
    if (pinned !== undefined) this.earlierRoots = rootsBefore(pinned, documents);
    if (refused !== null) throw refused;
  }

  /** The hub relays the signed head to sites that cannot reach a source. */
  private async readSignedHead(head: string): Promise<void> {
    const root = this.roots.at(-1)?.root;
    if (root?.document.roles.head === undefined) return;
    const document = await this.fetch((source) => source.fleetHead(head));
    if (document === null) return;
    this.signedHead = { head: verifyFleetHead(document, root, this.signedHead?.head ?? null), document };
  }

  /** A root that removes a key invalidates the records that this key signed. */
  private async recheckRecords(newest: AcceptedRoot): Promise<void> {
    const all = [...this.records].filter(([, record]) => !isAcceptedBy(newest, record));
    const checked = await verifyEach(all, ([site, accepted]) => recheckRecord(site, accepted, newest));
    for (const [index, [site, accepted]] of all.entries()) {
      const record = checked[index]!;
      if (record !== accepted) this.setRecord(site, record);
    }
  }

  private setRecord(site: string, record: AcceptedRecord): void {
    this.records.set(site, record);
    this.hasChanged = true;
    if (record.rejected === null) this.refusals.delete(`record of ${site}`);
    else this.refuse(`record of ${site}`, record.rejected.error);
  }

  /** While the records of a branch are verified, another process reads the next branch. */
  private async readRecordBranches(
    branches: readonly string[],
    heads: ReadonlyMap<string, string>,
    root: AcceptedRoot,
  ): Promise<void> {
    const changed = branches.filter((branch) => this.readHeads.get(branch) !== heads.get(branch));
    let ahead: Promise<RepositoryFiles> | null = null;
    const read = (branch = "") => this.fetch((source) => source.files(heads.get(branch) ?? "", "sites"));
    for (const [index, branch] of changed.entries()) {
      await this.readBranch(branch, heads, async () => {
        const reading = ahead ?? read(branch);
        ahead = null;
        const files = await reading;
        if (index + 1 < changed.length) ahead = read(changed[index + 1]);
        // An error is handled later, when the loop reaches its branch.
        ahead?.catch(() => {});
        await this.readRecords(branch, files, root);
      });
    }
  }

  private async readRecords(branch: string, files: RepositoryFiles, root: AcceptedRoot): Promise<void> {
    this.clearRefusals(`${branch} `);
    const changed = [...signedDocuments(files)].flatMap(([path, document]) => {
      const site = siteOfPath(path);
      if (site === null) return [];
      const current = this.records.get(site);
      // After a start, nearly all records are identical to the stored ones, and need no new check.
      const isKnown = current && isAcceptedBy(root, current) && isSameDocument(current.document, document);
      return isKnown ? [] : [{ site, document, current }];
    });
    const results = await verifyEach(changed, ({ site, document, current }) =>
      acceptRecord(site, document, root, current).catch(refusalOrThrow),
    );
    for (const [index, { site }] of changed.entries()) {
      const result = results[index]!;
      if (result instanceof AppError) this.refuse(`${branch} ${site}`, result);
      else this.setRecord(site, result);
    }
  }

  private async readBundle(branch: string, head: string, { root }: AcceptedRoot): Promise<void> {
    const name = branch.slice("bundles/".length);
    if (delegationFor(root.document, name) === undefined) {
      this.bundles.delete(name);
      throw new AppError("undelegated", `the root has no delegation for a bundle named ${name}`, { where: branch });
    }
    const known = this.readVersionsByBundle.get(name) ?? new Map();
    this.readVersionsByBundle.set(name, known);
    const { versions, refused } = await this.fetch((source) => readVersions(source, name, head, root, known));
    this.clearRefusals(`${branch} `);
    for (const [id, error] of refused) this.refuse(`${branch} ${id}`, error);
    this.bundles.set(name, new Map(versions));
  }

  private async readRollouts(head: string, { root }: AcceptedRoot): Promise<void> {
    const files = await this.fetch((source) => source.files(head, "rollouts"));
    const paths = files.map(({ path }) => path).filter((path) => /\.ya?ml$/.test(path));
    const lastCommits = await this.fetch((source) => source.lastCommits(head, paths));
    const commits = await this.fetch((source) => source.versions(head));
    // A Git head is `<branch>@<commit>`.
    const rollouts = readRolloutFiles(files, head.slice(head.lastIndexOf("@") + 1), root, lastCommits);
    for (const [name, file] of rollouts) {
      if (file.kind === "refused" || file.spec.lane === undefined) continue;
      const named = this.bundles.get(file.spec.bundle)?.get(file.spec.version);
      if (named?.kind !== "accepted") continue;
      const built = named.publication.source;
      if (await this.fetch((source) => isLaneEarly(source, name, file, built, commits))) file.isLaneEarly = true;
    }
    this.mainCommits = commits;
    this.rollouts = rollouts;
  }

  /** Before a rollout may use a version, all of its files are fetched and verified. */
  private async checkNamedVersions({ root }: AcceptedRoot): Promise<void> {
    for (const file of this.rollouts?.values() ?? []) {
      if (file.kind === "refused") continue;
      const { bundle, version } = file.spec;
      const published = this.bundles.get(bundle)?.get(version);
      if (published?.kind !== "accepted" || published.filesChecked) continue;
      const what = `bundles/${bundle} ${published.ref.id}`;
      let result: AppError | VersionContent;
      try {
        result = await this.fetch((source) => checkFiles(source, bundle, published, root));
      } catch (error) {
        result = refusalOrThrow(error);
        // Other errors may come from the connection, so the next poll tries again.
        if (result.code !== "not-found") {
          this.refuse(what, result);
          continue;
        }
      }
      const checked: BundleVersion =
        result instanceof AppError
          ? { kind: "refused", error: result }
          : { ...published, filesChecked: true, ...result };
      this.bundles.get(bundle)?.set(version, checked);
      this.readVersionsByBundle.get(bundle)?.set(published.ref.id, { ...checked, version });
      if (result instanceof AppError) this.refuse(what, result);
      else this.refusals.delete(what);
      this.hasChanged = true;
    }
  }

  private refuse(what: string, error: AppError): void {
    const last = this.refusals.get(what);
    this.refusals.set(what, error);
    this.hasChanged ||= last?.code !== error.code || last.message !== error.message;
  }

  private clearRefusals(prefix: string): void {
    for (const what of this.refusals.keys()) if (what.startsWith(prefix)) this.refusals.delete(what);
  }

  private async fetch<T>(work: (source: FleetSource) => Promise<T>): Promise<T> {
    const { source, journal } = this.options;
    journal("follow.fetch", "before");
    const result = await work(source);
    journal("follow.fetch", "after");
    return result;
  }
}

function isAcceptedBy({ root }: AcceptedRoot, record: AcceptedRecord): boolean {
  return record.rejected === null && record.root === root.document.number;
}

function isSameDocument(a: SignedDocument, b: SignedDocument): boolean {
  const isSigned = [...b.signatures].every(([key, signature]) => a.signatures.get(key) === signature);
  return isSigned && a.signatures.size === b.signatures.size && Buffer.compare(a.body, b.body) === 0;
}
