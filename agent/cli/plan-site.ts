import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { compareVersionOrder, matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { parseAgeIdentity } from "../../shared/crypto/age-key.ts";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import { DEPLOYMENT_VARIABLE } from "../../shared/kubernetes/agent-deployment.ts";
import type { LiveView } from "../../shared/kubernetes/kube-object.ts";
import type { Log } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { hashValues } from "../../shared/render/values-hash.ts";
import { verifyAssignment } from "../../shared/verify/assignment.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import { type DryRunResult, dryRunBundle } from "../features/dry-run/dry-run-bundle.ts";
import { decryptSecrets } from "../features/secrets/decrypt.ts";
import type { Kube } from "../kube/kube.ts";
import { siteFingerprinter } from "../observe/fingerprint.ts";
import { LiveState } from "../observe/live-state.ts";
import type { ApplyPlan } from "../plan/apply-plan.ts";
import { type CommittedObjects, committedObjects } from "../plan/committed-objects.ts";
import { withReruns } from "../plan/job-reruns.ts";
import { historyOf } from "../plan/object-history.ts";
import { findMoves, movesAfterStart } from "../plan/owner-of-moving-object.ts";
import {
  type BundleOwnership,
  type HeldObjects,
  heldObjects,
  type OwnershipByBundle,
  objectsOf,
  without,
} from "../plan/ownership.ts";
import { evaluate } from "../reconcile/evaluate.ts";
import { type BundleContent, RenderedBundleCache } from "../sources/rendered-bundles.ts";
import { loadTrust, type Trust } from "../sources/trust.ts";
import type { AgentStore, BundleState, Revision } from "../store/store.ts";
import { activeAdoption } from "../target/active-adoption.ts";
import { isSameRevision, startUpdate } from "../target/bundle-state.ts";
import { isUpgrade, jobRecordsAtStart } from "../target/job-records.ts";
import { newTrialState } from "../target/trial-state.ts";

/** The next steps of a bundle, and the changes that the API server's dry runs expect from them. */
export interface PlannedBundle {
  bundle: string;
  /** This is null if the bundle is not installed. */
  runningVersion: string | null;
  version: string;
  plan: ApplyPlan;
  dryRun: DryRunResult;
}

export interface PlanSiteDeps {
  store: AgentStore;
  kube: Kube;
  site: string;
  dataDir: string;
  rootDigest: string;
  /** This is true if the site has no hub, and takes the newest version in its scope. */
  adopt: boolean;
  log: Log;
}

const LIST_TIMEOUT_MS = 20_000;

type Rendered = Exclude<BundleContent, { renderError: unknown }>;

interface Candidate {
  bundle: string;
  /** This is null if the bundle is not installed. */
  state: BundleState | null;
  running: Rendered | null;
  committed: CommittedObjects;
  held: HeldObjects;
  /** The desired revision if its content is on disk, and otherwise the running revision. */
  revision: Revision;
  content: Rendered;
}

/** Only reads the disk and the cluster of the site, so an agent may run at the same time. */
export async function planSite(deps: PlanSiteDeps, only: string | null): Promise<PlannedBundle[]> {
  const { store, kube, site, dataDir, log } = deps;
  const box = readKey(dataDir, "box.key", parseAgeIdentity);
  const identity = {
    site,
    reportKey: formatPublicKey(readKey(dataDir, "report.key", parsePrivateKey).public),
    box: box.recipient,
    rootDigest: deps.rootDigest,
    unseal: () => new Map(),
  };
  const trust = loadTrust(store, identity, log);
  const contents = new RenderedBundleCache(store, site, (bundle, record) => decryptSecrets(bundle, record, box));
  const candidates = candidatesOf(deps, trust, contents);
  const ownership = new Map(candidates.map((candidate) => [candidate.bundle, ownershipOf(candidate)]));
  const fingerprint = siteFingerprinter(box.secret);
  const live = new LiveState({ kube, clock: systemClock, random: Math.random, log, onChange: () => {}, fingerprint });
  try {
    for (const { bundle, content } of candidates) {
      live.setRules(bundle, content.rendered);
      live.watchKinds(content.rendered.objects.map(({ ref }) => ref));
      live.watchKinds(store.inventory(bundle).map(({ object }) => object));
    }
    await waitUntilListed(live);
    const planned: PlannedBundle[] = [];
    for (const candidate of candidates.filter(({ bundle }) => only === null || bundle === only))
      planned.push(await planBundle(candidate, deps, live.view(), without(candidate.bundle, ownership)));
    return planned;
  } finally {
    live.close();
  }
}

async function planBundle(
  { bundle, state, running, committed, held, revision, content }: Candidate,
  { store, kube }: PlanSiteDeps,
  live: LiveView,
  ownership: OwnershipByBundle,
): Promise<PlannedBundle> {
  const isRemoved = running?.manifest.remove === true && state?.running.digest === state?.committed?.digest;
  const up = isUpgrade(state, store.marksOf(bundle), revision, isRemoved);
  const isUpdate = state === null || !isSameRevision(state.running, revision);
  const jobs = isUpdate ? jobRecordsAtStart(state, revision, up) : { up: state.up ?? false, jobs: state.jobs ?? [] };
  const next = isUpdate ? { ...startUpdate(state, bundle, { state: revision, run: "look", up }, ""), ...jobs } : state;
  const inventory = store.inventory(bundle);
  const moves = isUpdate
    ? movesAfterStart(content.rendered, held, ownership, live)
    : findMoves(content.rendered, held, ownership, live);
  const { plan } = evaluate(next, content, {
    live,
    inventory,
    committed,
    backoff: new Map(),
    toleratedDrift: new Map(),
    ownership,
    moves,
    trial: newTrialState(process.env[DEPLOYMENT_VARIABLE] ?? null),
    now: systemClock.monotonic(),
  });
  const dryRun = await dryRunBundle({
    manifest: content.manifest,
    desired: content.rendered,
    running: running?.rendered ?? null,
    live,
    inventory,
    committed,
    jobs: withReruns({ run: jobs.up, records: jobs.jobs }, content.rendered, state, committed),
    history: historyOf(next, () => running?.rendered ?? null),
    others: ownership,
    moves,
    kube,
    isCancelled: () => false,
  });
  return { bundle, runningVersion: state?.running.version ?? null, version: revision.version, plan, dryRun };
}

function candidatesOf(deps: PlanSiteDeps, trust: Trust, contents: RenderedBundleCache): Candidate[] {
  const states = new Map(deps.store.bundleStates().map((state) => [state.bundle, state]));
  const desired = desiredRevisions(deps, trust, contents);
  const render = (revision: Revision) => renderedOrThrow(contents.get(revision, trust));
  return [...new Set([...states.keys(), ...desired.keys()])].toSorted().flatMap((bundle): Candidate[] => {
    const state = states.get(bundle) ?? null;
    const running = state === null ? null : render(state.running);
    const committed = committedObjects(state, (each) => contents.get(each, trust));
    const held = heldObjects(state, (each) => contents.get(each, trust));
    const revision = desired.get(bundle);
    const content = revision === undefined ? null : render(revision);
    if (revision !== undefined && content !== null)
      return [{ bundle, state, running, committed, held, revision, content }];
    return running === null || state === null
      ? []
      : [{ bundle, state, running, committed, held, revision: state.running, content: running }];
  });
}

/**
 * Returns the assigned and adopted revisions by bundle. For a site without a hub, it returns the
 * newest revisions in scope.
 */
function desiredRevisions(deps: PlanSiteDeps, trust: Trust, contents: RenderedBundleCache): Map<string, Revision> {
  const { store, site, adopt } = deps;
  const { root, record } = trust;
  const desired = new Map<string, Revision>();
  const stored = adopt ? null : store.assignment();
  const versions = new Map(store.versions().map((version) => [version.digest, version]));
  const states = new Map(store.bundleStates().map((state) => [state.bundle, state]));
  const add = (bundle: string, digest: string, inputs: Pick<Revision, "values" | "given" | "record">) => {
    const version = versions.get(digest);
    if (version === undefined) return;
    desired.set(bundle, { digest, version: version.version, pair: version.pair, floor: version.floor, ...inputs });
  };
  const assignment =
    stored === null || root === null ? null : (verifyAssignment(stored.frame, { site, root, last: null })?.set ?? null);
  for (const { bundle, digest, mode, values, record: number } of assignment?.items ?? []) {
    if (mode === "run") add(bundle, digest, { values: hashValues(values), given: values, record: number });
  }
  if (record === null) return desired;
  if (adopt) {
    for (const { bundle, digest, pair } of store.versions().toReversed()) {
      const revision = { digest, values: "", given: {}, record: record.number };
      const isOlder = compareVersionOrder(pair, states.get(bundle)?.running.pair ?? pair) < 0;
      if (isOlder || desired.has(bundle) || !matchesAnyPattern(record.bundles, bundle)) continue;
      const manifest = contents.get(revision, trust)?.manifest;
      if (manifest !== undefined && isInScope(manifest, record)) add(bundle, digest, revision);
    }
  }
  for (const bundle of store.adoptions().keys()) {
    const adoption = activeAdoption(store, bundle, assignment);
    if (adoption === null) continue;
    const { values = "", given = {} } = states.get(bundle)?.running ?? {};
    add(bundle, adoption.digest, { values, given, record: record.number });
  }
  return desired;
}

function renderedOrThrow(content: BundleContent | null): Rendered | null {
  if (content !== null && "renderError" in content)
    throw new AppError(content.renderError.code, content.renderError.message);
  return content;
}

function ownershipOf({ content, held }: Candidate): BundleOwnership {
  return { ...held, wants: objectsOf(content.rendered), isComing: false };
}

/** After the timeout, the plan reports the kinds that have not been listed as not visible. */
async function waitUntilListed(live: LiveState): Promise<void> {
  const end = Date.now() + LIST_TIMEOUT_MS;
  while (live.view().unseen.size > 0 && Date.now() < end) await new Promise((resolve) => setTimeout(resolve, 50));
}

function readKey<K>(dataDir: string, name: string, parse: (text: string) => K): K {
  const file = join(dataDir, name);
  if (existsSync(file)) return parse(readFileSync(file, "utf8"));
  throw new AppError("config", "the data folder has no keys of the site, because no agent has run there", {
    where: file,
    fix: "start one with `skerry-agent run`, or correct `dataDir` in the configuration",
  });
}
