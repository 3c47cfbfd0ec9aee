import { parseWireKey } from "../../shared/crypto/signed-message.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { DETAILS_KEY, descriptionOf } from "../../shared/documents/site-details.ts";
import { SECRETS_KEY, secretsOf } from "../../shared/documents/site-secrets.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import { preparationsOf } from "../assignments/set-items.ts";
import type { Target } from "../common/waves/plan.ts";
import { newSite } from "../fleet/apply-message.ts";
import type { FleetMember, Site } from "../fleet/site.ts";
import { UsedPasswords } from "../fleet/used-passwords.ts";
import type { TrustDocuments } from "../messages/trust-frame.ts";
import { previewOf } from "../preview/preview.ts";
import { SiteGroups } from "../preview/site-groups.ts";
import type { AcceptedHead, AcceptedRecord, RepositoryState } from "../repository/repository-state.ts";
import type { ArchivedRun } from "../rollout/archived-run.ts";
import { factsOfBundle, type HubFacts } from "../rollout/bundle-facts.ts";
import { type RollbackPreview, rollbackPreview } from "../rollout/revert.ts";
import type { Run } from "../rollout/run.ts";
import type { SeenRollout } from "../rollout/seen-rollout.ts";
import type { RunState } from "../rollout/step.ts";
import { changesToStore, runFromStore, type StoredRun } from "../rollout/stored-run.ts";
import { availableVerbs } from "../rollout/verb-rules.ts";
import type { Batch, CommitStatus, Meta, SiteAssignment, StoredState } from "../store/store.ts";
import type { Snapshot } from "../views/snapshot.ts";
import type { Decision, DecisionCache, SinceLastDecision } from "./decide.ts";
import { convertState } from "./earlier-releases.ts";
import type { TimedState } from "./rewind.ts";
import { publishedTargets } from "./rollout-changes.ts";

/** The live state of the store in memory. It changes only after the same change was stored. */
export class EngineState {
  meta: Meta;
  roots: readonly AcceptedRoot[];
  /** This and the next four are read from the fleet repository after each start. */
  earlierRoots: RepositoryState["earlierRoots"] = [];
  head: AcceptedHead | null = null;
  bundles: RepositoryState["bundles"] = new Map();
  /** Null: not read since this start. */
  rolloutFiles: RepositoryState["rollouts"] = null;
  /** Commits of `main` up to which the rollout files were processed, the newest first. */
  mainCommits: RepositoryState["mainCommits"] = [];
  /** Sites that went away since the last commit. A crash loses them. */
  unstoredConnections: NonNullable<Batch["connections"]> = [];
  readonly runs = new Map<string, Run>();
  readonly archive = new Map<string, ArchivedRun>();
  readonly assignments = new Map<string, SiteAssignment>();
  readonly rollouts = new Map<string, SeenRollout>();
  /** Why each run is where it is, as of its last step. */
  private readonly runStatuses = new Map<string, Omit<RunState, "run">>();
  private published: ReadonlyMap<string, Target> = new Map();
  /** What an earlier release has stored, in today's form. It is stored before anything else. */
  converted: Batch | null;
  readonly sentStatuses = new Map<string, CommitStatus>();
  /** Sites grouped by what a prepared revision would change there. */
  readonly previewGroups = new SiteGroups();
  /** Hashes of the stored diffs, by run. */
  readonly diffs = new Map<string, Set<string>>();
  /** Sites with a record. */
  readonly members = new Map<string, FleetMember>();
  readonly passwords: UsedPasswords = new UsedPasswords((id) => this.sites.get(id));
  private readonly sites = new Map<string, Site>();
  private readonly records = new Map<string, AcceptedRecord>();
  private readonly keys = new Map<string, readonly PublicKey[]>();
  /** Sites by the line of their report key. */
  private readonly sitesByKey = new Map<string, string>();
  private decisionCache: DecisionCache | null = null;
  /** Sites whose member changed since the last decision. */
  private changedSites = new Set<string>();

  constructor(stored: StoredState, roots: readonly AcceptedRoot[], records: ReadonlyMap<string, AcceptedRecord>) {
    const { state, converted } = convertState(stored);
    this.converted = converted;
    this.meta = state.meta;
    this.roots = roots;
    const { diffs, ...rest } = state;
    this.applyCommitted(rest);
    for (const { run, hash } of diffs) this.addDiff(run, hash);
    this.setRuns(state.runs.map(runFromStore));
    this.setRecords(records);
  }

  /** Number of the newest root; 0 before the first. */
  get root(): number {
    return this.roots.at(-1)?.root.document.number ?? 0;
  }

  /** Also those before the pinned one, which only sites use. */
  get rootsForSites(): readonly AcceptedRoot[] {
    return [...this.earlierRoots, ...this.roots];
  }

  site(id: string): Site {
    return this.sites.get(id) ?? newSite(id);
  }

  record(id: string): AcceptedRecord | undefined {
    return this.records.get(id);
  }

  /** Its machine may be stolen, so its key opens nothing. */
  isRetired(id: string): boolean {
    return this.records.get(id)?.record.retired === true;
  }

  /** The record that names this report key; undefined where the newest root does not accept it. */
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

  /** Parsed when the site is heard first: a hub that starts has thousands of them. */
  keysOf(id: string): readonly PublicKey[] | undefined {
    const known = this.keys.get(id);
    if (known !== undefined) return known;
    const keys = this.records.get(id)?.record.reportKeys.map(parseWireKey);
    if (keys !== undefined) this.keys.set(id, keys);
    return keys;
  }

  /** Without the runs that no decision has seen since the start: their status is not known yet. */
  snapshot(fleet: string, now: number): Snapshot {
    const runs = [...this.runs.values()].flatMap((run) => {
      const state = this.runStatuses.get(run.id);
      if (state === undefined) return [];
      const preview = previewOf(this.previewGroups.groupsFor(run.target), (site) => run.sites.has(site));
      return [{ run, ...state, ...availableVerbs(run, state.blockers), ...(preview && { preview }) }];
    });
    return {
      fleet,
      now,
      root: this.roots.at(-1)?.root.document ?? null,
      members: [...this.members.values()],
      runs,
      archive: [...this.archive.values()],
      rollouts: [...this.rollouts.values()],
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
    return rollbackPreview(run, factsOfBundle(run.target.bundle, this.hubFacts(), now), members);
  }

  applyCommitted(batch: Omit<Batch, "records" | "root" | "runs">): void {
    const { meta, sites = [], assignments = [], rollouts = [], statuses = [], diffs = [], obsoleteDiffs = [] } = batch;
    if (meta !== undefined) this.meta = meta;
    for (const run of batch.archive ?? []) {
      this.archive.set(run.id, run);
      this.runs.delete(run.id);
      this.runStatuses.delete(run.id);
    }
    for (const seen of rollouts) this.rollouts.set(seen.name, seen);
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

  /** The rows of these runs that differ from what is stored. */
  runRows(runs: readonly Run[]): StoredRun[] {
    return runs.map((run) => changesToStore(run, this.runs.get(run.id)));
  }

  setRuns(runs: Iterable<Run>): void {
    for (const run of runs) this.runs.set(run.id, run);
  }

  private addDiff(run: string, hash: string): void {
    this.diffs.set(run, (this.diffs.get(run) ?? new Set()).add(hash));
  }

  /** `meta` is what the decision will be stored with. */
  hubFacts({ term, restored, paused } = this.meta): HubFacts {
    const { runs, archive, rollouts: files, published } = this;
    return { term, restored, fleetPauses: paused?.by ?? [], files, published, runs, archive };
  }

  /**
   * What the next decision builds on. It is handed out once: if that decision fails or is not
   * stored, the one after it evaluates everything.
   */
  takeChanges(): SinceLastDecision | undefined {
    const { decisionCache: cache, changedSites } = this;
    this.decisionCache = null;
    this.changedSites = new Set();
    return cache === null ? undefined : { cache, changed: changedSites };
  }

  /**
   * Takes those statuses of a decision that are true also if it cannot be stored. Else a hub that
   * starts with a full disk would show no runs.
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
  }

  applyRepository(
    { earlierRoots, head, bundles, rollouts }: RepositoryState,
    newRecords: Iterable<[string, AcceptedRecord]>,
  ): void {
    this.setRecords(newRecords);
    this.earlierRoots = earlierRoots;
    this.head = head;
    this.bundles = bundles;
    // With other versions, the next decision evaluates all sites again.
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

  /** Presence is not stored by itself, only with the next message of the site. */
  setPresence(site: Site): void {
    this.sites.set(site.id, site);
    this.refreshMember(site.id);
  }

  private refreshMember(id: string): void {
    this.changedSites.add(id);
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
      ...recordFloorsOf(accepted),
      site: this.site(id),
      assigned: assignment?.assigned ?? {},
      ...(prepares && { prepares }),
      ...(barred !== null && { barred }),
      ...(retired === true && { retired }),
    });
  }
}

/** By bundle; undefined where the record sets none, as for most sites. */
function variableNames(values: AcceptedRecord["record"]["values"]): FleetMember["sets"] | undefined {
  const ofBundles = Object.entries(values).filter(([bundle]) => bundle !== DETAILS_KEY && bundle !== SECRETS_KEY);
  const names = ofBundles.map(([bundle, variables]) => [bundle, Object.keys(variables)] as const);
  return names.length === 0 ? undefined : Object.fromEntries(names);
}

/** Parsed once for each record, because each message of a site makes its member again. */
const RECORD_FLOORS = new WeakMap<AcceptedRecord, Pick<FleetMember, "recordFloors">>();

function recordFloorsOf(accepted: AcceptedRecord): Pick<FleetMember, "recordFloors"> {
  if (!(SECRETS_KEY in accepted.record.values)) return {};
  const known = RECORD_FLOORS.get(accepted);
  if (known !== undefined) return known;
  const floors = Object.entries(secretsOf(accepted.record).bundles).map(([bundle, { floor = 0 }]) => [bundle, floor]);
  const found = { recordFloors: Object.fromEntries(floors) };
  RECORD_FLOORS.set(accepted, found);
  return found;
}

function whyBarred({ record, rejected }: AcceptedRecord): string | null {
  if (record.retired === true) return "its site record retires it";
  if (rejected === null) return null;
  return `its site record is not valid under root ${rejected.root}: ${rejected.error.message}`;
}
