import { NETWORK_BUNDLE, settingsId } from "../../shared/contract/documents/network-settings.ts";
import { DETAILS_KEY, descriptionOf } from "../../shared/contract/documents/site-details.ts";
import { SECRETS_KEY, secretsOf } from "../../shared/contract/documents/site-secrets.ts";
import { parseWireKey } from "../../shared/crypto/signed-message.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import type { Target } from "../../shared/waves/plan.ts";
import { entriesToAccept } from "../features/crashes/accept-crashes.ts";
import type { CrashEntry } from "../features/crashes/crash-entry.ts";
import { previewOf } from "../features/preview/preview.ts";
import { SiteGroups } from "../features/preview/site-groups.ts";
import { newSite } from "../fleet/apply-message.ts";
import type { FleetMember, Site } from "../fleet/site.ts";
import { UsedPasswords } from "../fleet/used-passwords.ts";
import type { TrustDocuments } from "../messages/trust-frame.ts";
import type { AcceptedHead, AcceptedRecord, RepositoryState } from "../repository/repository-state.ts";
import { factsOfBundle, type HubFacts } from "../rollout/facts/bundle-facts.ts";
import type { ArchivedRun } from "../rollout/model/archived-run.ts";
import { FINAL_OUTLOOK } from "../rollout/model/outlook.ts";
import type { Run } from "../rollout/model/run.ts";
import { runNumber } from "../rollout/model/run-id.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import { changesToStore, runFromStore, type StoredRun } from "../rollout/model/stored-run.ts";
import type { VersionObjects } from "../rollout/requests/orphaned-objects.ts";
import { type RollbackPreview, rollbackPreview } from "../rollout/requests/record-revert.ts";
import { availableVerbs } from "../rollout/requests/verb-rules.ts";
import { preparationsOf } from "../rollout/set-items.ts";
import type { Standing } from "../rollout/status/standing.ts";
import type { RunState } from "../rollout/step.ts";
import type { Batch, CommitStatus, Meta, SiteAssignment, StoredState } from "../store/store.ts";
import type { Snapshot } from "../views/snapshot.ts";
import type { Decision, DecisionCache, SinceLastDecision } from "./decide.ts";
import type { TimedState } from "./rewind.ts";
import { publishedTargets } from "./rollout-changes.ts";

/**
 * Holds the store's live state in memory. The state changes only after the same change was stored.
 */
export class EngineState {
  meta: Meta;
  roots: readonly AcceptedRoot[];
  /** This field and the next four are read from the fleet repository after each start. */
  earlierRoots: RepositoryState["earlierRoots"] = [];
  head: AcceptedHead | null = null;
  bundles: RepositoryState["bundles"] = new Map();
  /** This is null until the files have been read after the hub's start. */
  rolloutFiles: RepositoryState["rollouts"] = null;
  /** Lists the commits of `main` whose rollout files have been processed, newest first. */
  mainCommits: RepositoryState["mainCommits"] = [];
  /** Lists the sites that disconnected since the last transaction. A crash loses these entries. */
  unstoredConnections: NonNullable<Batch["connections"]> = [];
  /** Holds the digests of the versions that the mirror lacks. It is read from the mirror's disk. */
  unavailable: ReadonlySet<string> = new Set();
  readonly runs = new Map<string, Run>();
  readonly archive = new Map<string, ArchivedRun>();
  readonly assignments = new Map<string, SiteAssignment>();
  readonly rollouts = new Map<string, SeenRollout>();
  /** The keys are bundle names. */
  readonly crashes = new Map<string, readonly CrashEntry[]>();
  /** Holds the status of each run as of its last step. */
  private readonly runStatuses = new Map<string, Omit<RunState, "run">>();
  private standings: readonly Standing[] = [];
  private published: ReadonlyMap<string, Target> = new Map();
  readonly sentStatuses = new Map<string, CommitStatus>();
  /** Groups the sites by what a prepared revision would change there. */
  readonly previewGroups = new SiteGroups();
  /** Holds the hashes of the stored diffs, by run. */
  readonly diffs = new Map<string, Set<string>>();
  /** Only sites with a site record are members. */
  readonly members = new Map<string, FleetMember>();
  readonly passwords: UsedPasswords = new UsedPasswords((id) => this.sites.get(id));
  private readonly sites = new Map<string, Site>();
  private readonly records = new Map<string, AcceptedRecord>();
  private readonly keys = new Map<string, readonly PublicKey[]>();
  /** Maps the text of each report key to the id of its site. */
  private readonly sitesByKey = new Map<string, string>();
  private decisionCache: DecisionCache | null = null;
  /** Holds the entries of `members` that have been replaced since the last decision. */
  private changedSites = new Map<string, FleetMember | undefined>();

  constructor(state: StoredState, roots: readonly AcceptedRoot[], records: ReadonlyMap<string, AcceptedRecord>) {
    this.meta = state.meta;
    this.roots = roots;
    const { diffs, ...rest } = state;
    this.applyCommitted(rest);
    for (const { run, hash } of diffs) this.addDiff(run, hash);
    this.setRuns(state.runs.map(runFromStore));
    this.setRecords(records);
  }

  /** Returns the number of the newest root, or 0 before the hub has read a root. */
  get root(): number {
    return this.roots.at(-1)?.root.document.number ?? 0;
  }

  /** The list includes the roots before the pinned root, which only sites use. */
  get rootsForSites(): readonly AcceptedRoot[] {
    return [...this.earlierRoots, ...this.roots];
  }

  site(id: string): Site {
    return this.sites.get(id) ?? newSite(id);
  }

  record(id: string): AcceptedRecord | undefined {
    return this.records.get(id);
  }

  /** The machine of a retired site may have been stolen, so its key gives access to nothing. */
  isRetired(id: string): boolean {
    return this.records.get(id)?.record.retired === true;
  }

  /**
   * Returns the site record with this report key, or undefined if the newest root does not accept
   * it.
   */
  recordOfKey(reportKey: string): AcceptedRecord | undefined {
    const accepted = this.records.get(this.sitesByKey.get(reportKey) ?? "");
    return accepted?.rejected === null && accepted.record.reportKeys.includes(reportKey) ? accepted : undefined;
  }

  trustDocuments(id: string): TrustDocuments {
    const accepted = this.records.get(id);
    const isValid = accepted !== undefined && accepted.rejected === null;
    return {
      roots: this.rootsForSites.map(({ root, document }) => ({ number: root.document.number, document })),
      record: isValid ? { number: accepted.record.number, document: accepted.document } : null,
      head: this.head === null ? null : { number: this.head.head.number, document: this.head.document },
    };
  }

  /**
   * A site's keys are parsed at its first message, because parsing thousands would slow the start.
   */
  keysOf(id: string): readonly PublicKey[] | undefined {
    const known = this.keys.get(id);
    if (known !== undefined) return known;
    const keys = this.records.get(id)?.record.reportKeys.map(parseWireKey);
    if (keys !== undefined) this.keys.set(id, keys);
    return keys;
  }

  /**
   * The snapshot omits runs that no decision has seen since the start, because their status is not
   * known yet.
   */
  snapshot(fleet: string, now: number): Snapshot {
    const standings = new Map(this.standings.map((standing) => [standing.rollout, standing]));
    const runs = [...this.runs.values()].flatMap((run) => {
      const state = this.runStatuses.get(run.id);
      if (state === undefined) return [];
      const preview = previewOf(this.previewGroups.groupsFor(run.target), (site) => run.sites.has(site));
      const standing = standings.get(run.rollout);
      const hasCrashes = entriesToAccept(run, this.crashes).length > 0;
      return [
        { run, ...state, ...availableVerbs(run, state.blockers, standing, hasCrashes), ...(preview && { preview }) },
      ];
    });
    return {
      fleet,
      now,
      root: this.roots.at(-1)?.root.document ?? null,
      members: [...this.members.values()],
      runs,
      archive: [...this.archive.values()],
      rollouts: [...this.rollouts.values()],
      standings: this.standings,
      crashes: [...this.crashes].map(([bundle, entries]) => ({ bundle, entries })),
      bundles: this.bundles,
      rolloutFiles: this.rolloutFiles,
      mainCommits: this.mainCommits,
      ...(this.meta.paused && { paused: this.meta.paused }),
      ...(this.meta.freezes && { freezes: this.meta.freezes }),
      ...(this.meta.restored !== null && { restored: this.meta.restored }),
    };
  }

  previewRollback(
    id: string,
    sites: Pick<ReadonlySet<string>, "has"> | undefined,
    now: number,
  ): RollbackPreview | null {
    const run = this.runs.get(id);
    if (run === undefined) return null;
    const members = [...this.members.values()].filter((member) => sites?.has(member.id) ?? true);
    return rollbackPreview(run, factsOfBundle(run.target.bundle, this.hubFacts(), now), members, this.versionObjects());
  }

  versionObjects(): VersionObjects[] {
    return [...this.bundles].flatMap(([bundle, all]) =>
      [...all.values()].flatMap((each) => (each.kind === "accepted" ? { objects: [], ...each, bundle } : [])),
    );
  }

  applyCommitted(batch: Omit<Batch, "records" | "root" | "runs">): void {
    const { meta, sites = [], assignments = [], rollouts = [], statuses = [], diffs = [], obsoleteDiffs = [] } = batch;
    if (meta !== undefined) this.meta = meta;
    for (const run of batch.archive ?? []) {
      this.archive.set(run.id, run);
      this.runs.delete(run.id);
      this.runStatuses.delete(run.id);
    }
    for (const id of batch.expiredRuns ?? []) this.archive.delete(id);
    for (const seen of rollouts) this.rollouts.set(seen.name, seen);
    for (const { bundle, entries } of batch.crashes ?? []) this.crashes.set(bundle, entries);
    for (const status of statuses) this.sentStatuses.set(status.rollout, status);
    for (const site of sites) {
      this.sites.set(site.id, site);
      this.previewGroups.update(site.id, site.report?.body.prepared ?? []);
    }
    for (const { run, hash } of diffs) this.addDiff(run, hash);
    for (const run of obsoleteDiffs) this.diffs.delete(run);
    for (const entry of assignments) this.assignments.set(entry.site, entry);
    for (const { id } of sites) this.refreshMember(id);
    for (const { site } of assignments) this.refreshMember(site);
  }

  timedState(): TimedState {
    const { meta, runs, sites, assignments } = this;
    return { meta, runs: [...runs.values()], sites: [...sites.values()], assignments: [...assignments.values()] };
  }

  /** Returns the rows of these runs that differ from what is stored. */
  runRows(runs: readonly Run[]): StoredRun[] {
    return runs.map((run) => changesToStore(run, this.runs.get(run.id)));
  }

  setRuns(runs: Iterable<Run>): void {
    for (const run of runs) this.runs.set(run.id, run);
  }

  /** The version of an archived run can become the stable one again, or a step of a late site. */
  archivedRunsToLoad(): ArchivedRun[] {
    return this.standings
      .flatMap(({ stable, otherStables = [], steps = [] }) => [stable?.run ?? "", ...otherStables, ...steps])
      .filter((id, index, all) => all.indexOf(id) === index)
      .flatMap((id) => this.archive.get(id) ?? []);
  }

  /** Puts the run before the later runs of its rollout. */
  unarchive(run: Run): void {
    const runs = [...this.runs.values()];
    const later = runs.findIndex(({ id, rollout }) => rollout === run.rollout && runNumber(id) > runNumber(run.id));
    this.archive.delete(run.id);
    this.runs.clear();
    this.setRuns(runs.toSpliced(later, 0, run));
    this.runStatuses.set(run.id, { ...FINAL_OUTLOOK, blockers: [] });
  }

  private addDiff(run: string, hash: string): void {
    this.diffs.set(run, (this.diffs.get(run) ?? new Set()).add(hash));
  }

  /** The caller can pass the metadata that will be stored with the decision. */
  hubFacts({ term, restored, paused } = this.meta): HubFacts {
    const { members, records, runs, archive, rollouts: files, bundles, published, unavailable } = this;
    const fleetPauses = paused?.by ?? [];
    return { term, members, records, restored, fleetPauses, files, bundles, published, unavailable, runs, archive };
  }

  /**
   * Returns the cache and the changes that the next decision builds on. They are returned only
   * once, so if that decision fails or is not stored, the following decision evaluates everything.
   */
  takeChanges(): SinceLastDecision | undefined {
    const { decisionCache: cache, changedSites } = this;
    this.decisionCache = null;
    this.changedSites = new Map();
    return cache === null ? undefined : { cache, changed: changedSites };
  }

  /**
   * Keeps those statuses of a decision that are true even if the decision cannot be stored.
   * Otherwise a hub that starts with a full disk would show no runs.
   */
  setStatusesOfStoredRuns({ states }: Pick<Decision, "states">): void {
    for (const { run, ...state } of states) {
      if (!this.runStatuses.has(run.id) && run.phase === this.runs.get(run.id)?.phase)
        this.runStatuses.set(run.id, state);
    }
  }

  applyDecision({ runs, states, cache }: Pick<Decision, "runs" | "states" | "cache">): void {
    this.setRuns(runs);
    for (const { run, ...state } of states) this.runStatuses.set(run.id, state);
    this.decisionCache = cache;
    this.standings = [...cache.steps.values()].flatMap(({ standings }) => standings);
  }

  applyRepository(
    { earlierRoots, head, bundles, rollouts }: RepositoryState,
    newRecords: Iterable<[string, AcceptedRecord]>,
  ): void {
    this.setRecords(newRecords);
    this.earlierRoots = earlierRoots;
    this.head = head;
    this.bundles = bundles;
    // The map is replaced only if the versions differ, because the next decision then evaluates all
    // unsettled sites again.
    const published = publishedTargets(bundles);
    const isSame =
      published.size === this.published.size && [...published.keys()].every((key) => this.published.has(key));
    if (!isSame) this.published = published;
    this.rolloutFiles = rollouts ?? this.rolloutFiles;
  }

  private setRecords(records: Iterable<readonly [string, AcceptedRecord]>): void {
    for (const [id, accepted] of records) {
      this.records.set(id, accepted);
      for (const key of accepted.record.reportKeys) this.sitesByKey.set(key, id);
      this.keys.delete(id);
      this.refreshMember(id);
    }
  }

  /** A change of presence is not stored on its own, but with the site's next message. */
  setPresence(site: Site): void {
    this.sites.set(site.id, site);
    this.refreshMember(site.id);
  }

  private refreshMember(id: string): void {
    if (!this.changedSites.has(id)) this.changedSites.set(id, this.members.get(id));
    const accepted = this.records.get(id);
    if (accepted === undefined) return;
    const { labels, number, bundles, floors, values, retired } = accepted.record;
    const assignment = this.assignments.get(id);
    const prepares = assignment && preparationsOf(assignment.set);
    const barred = whyBarred(accepted);
    const sets = variableNames(values);
    this.members.set(id, {
      id,
      ...(DETAILS_KEY in values && { description: descriptionOf(values) }),
      labels,
      record: number,
      bundles,
      floors,
      ...(sets && { sets }),
      ...sealedFactsOf(accepted),
      site: this.site(id),
      assigned: assignment?.assigned ?? {},
      ...(prepares && { prepares }),
      ...(barred !== null && { barred }),
      ...(retired === true && { retired }),
    });
  }
}

/** Returns the names by bundle, or undefined if the record sets no variables, as at most sites. */
function variableNames(values: AcceptedRecord["record"]["values"]): FleetMember["sets"] | undefined {
  const ofBundles = Object.entries(values).filter(([bundle]) => bundle !== DETAILS_KEY && bundle !== SECRETS_KEY);
  const names = ofBundles.map(([bundle, variables]) => [bundle, Object.keys(variables)] as const);
  return names.length === 0 ? undefined : Object.fromEntries(names);
}

type SealedFacts = Pick<FleetMember, "recordFloors" | "networkSettings">;

/** They are parsed once for each record, because each message from a site rebuilds its member. */
const SEALED_FACTS = new WeakMap<AcceptedRecord, SealedFacts>();

function sealedFactsOf(accepted: AcceptedRecord): SealedFacts {
  if (!(SECRETS_KEY in accepted.record.values)) return {};
  const known = SEALED_FACTS.get(accepted);
  if (known !== undefined) return known;
  const { bundles } = secretsOf(accepted.record);
  const network = bundles[NETWORK_BUNDLE];
  const floors = Object.entries(bundles).map(([bundle, { floor = 0 }]) => [bundle, floor]);
  const found = {
    recordFloors: Object.fromEntries(floors),
    ...(network && { networkSettings: settingsId(network.values) }),
  };
  SEALED_FACTS.set(accepted, found);
  return found;
}

function whyBarred({ record, rejected }: AcceptedRecord): string | null {
  if (record.retired === true) return "its site record retires it";
  if (rejected === null) return null;
  return `its site record is not valid under root ${rejected.root}: ${rejected.error.message}`;
}
