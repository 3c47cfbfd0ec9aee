import { userInfo } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, allErrorsIn, formatError } from "../../../shared/errors.ts";
import { formatRef, identityOf, type ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import { setsReplicas } from "../../../shared/kubernetes/replicas.ts";
import { MAX_TRIAL_OBJECTS, type Trial } from "../../../shared/kubernetes/trial-leases.ts";
import { plainText } from "../../../shared/plain-text.ts";
import { isRestartable } from "../../../shared/render/config-readers.ts";
import type { CliContext } from "../../context.ts";
import { explainError } from "../../error-details.ts";
import { gitTextOrNull } from "../../git/run-git.ts";
import { type Cluster, openCluster, Refused } from "./cluster.ts";
import { planWrites, runsJobs, type Write, withoutFieldsOfSite } from "./plan-writes.ts";
import { readTrouble } from "./read-health.ts";
import { readTestSite, TrialEnded, TrialLease } from "./trial-lease.ts";
import { reportWaitingRuns } from "./waiting-runs.ts";
import { type BundleFolder, type RenderedTree, WorkTree } from "./work-tree.ts";

const FILE_POLL_MS = 100;
const HEALTH_POLL_MS = 1_000;
/** A forgotten terminal must not hold up the runs of a whole weekend. */
const IDLE_HOURS = 4;
const UNDO_WITHIN_MS = 30_000;

export interface TrialOptions {
  context?: string;
  job?: readonly string[];
}

/** Runs a trial until `signal` aborts. Throws if the site refuses the trial, or ends it. */
export async function runTrial(
  context: CliContext,
  folder: BundleFolder,
  { job: jobs = [], ...options }: TrialOptions,
  signal: AbortSignal,
): Promise<void> {
  const cluster = await openCluster(context.env, options.context);
  const { fleet, site, bundles } = await readTestSite(cluster);
  if (fleet !== folder.root.document.fleet)
    throw new AppError("fleet", `${site} belongs to the fleet ${fleet}`, {
      fix: "name another context with --context",
    });
  const quiet = withoutRepeatedNotes(context);
  const tree = new WorkTree(quiet, folder, site);
  const first = await tree.render();
  const bundle = first.manifest.name;
  if (!bundles.includes(bundle)) {
    const fix = "release a first version to the test site, and try your changes of it then";
    throw new AppError("not-found", `${site} does not run ${bundle}`, { fix });
  }
  requireJobs(jobs, first);
  const holder = (await gitTextOrNull(folder.repository.folder, ["config", "user.name"])) || userInfo().username;
  const lease = new TrialLease(cluster, { bundle, holder }, signal);
  const ended = new AbortController();
  let trial: Trial | undefined;
  try {
    trial = await lease.acquire();
    context.print(`Trying ${folder.path} at ${site}, in place of ${bundle} ${trial.version}. Press Ctrl-C to end.`);
    void reportWaitingRuns(context, { bundle, site }, ended.signal);
    await new TrialSession({ context: quiet, cluster, lease, tree, trial, jobs }, first).follow(signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    ended.abort();
    await endTrial(context, lease, site, trial);
  }
}

/** Each saved file causes a whole build, whose warnings would otherwise hide the news. */
function withoutRepeatedNotes(context: CliContext): CliContext {
  const printed = new Set<string>();
  const printNotes: CliContext["printNotes"] = (kind, notes) => {
    context.printNotes(kind, [...new Set(notes).difference(printed)]);
    for (const note of notes) printed.add(note);
  };
  return { ...context, printNotes };
}

function requireJobs(jobs: readonly string[], { rendered }: RenderedTree): void {
  const names = rendered.objects.flatMap(({ ref }) => (runsJobs(ref) ? ref.name : []));
  const unknown = jobs.find((name) => !names.includes(name));
  if (unknown === undefined) return;
  throw new AppError("usage", `the bundle has no Job ${unknown}`, {
    fix: `its Jobs are: ${names.join(", ") || "none"}`,
  });
}

async function endTrial(context: CliContext, lease: TrialLease, site: string, trial: Trial | undefined): Promise<void> {
  try {
    await lease.release();
    if (trial === undefined) return;
    const { bundle, id } = trial;
    context.print(`${site} is undoing the trial. You need not wait for that.`);
    for (const end = performance.now() + UNDO_WITHIN_MS; performance.now() < end; await sleep(250)) {
      const now = await lease.read();
      if (now?.id !== id) return;
      if (now.problem !== undefined) return context.printNotes("warning", [`${site} is not done: ${now.problem}`]);
      if (now.stage === "ended") return context.print(`${site} runs its signed version of ${bundle} again.`);
    }
  } catch (error) {
    context.printNotes("warning", [`${site} undoes the trial by itself within minutes; ${formatError(error)}`]);
  }
}

interface SessionParts {
  context: CliContext;
  cluster: Cluster;
  lease: TrialLease;
  tree: WorkTree;
  trial: Trial;
  jobs: readonly string[];
}

/** Applies each saved change, and shows the health of the result. */
class TrialSession {
  private readonly parts: SessionParts;
  private latest: RenderedTree;
  private isApplied = false;
  /** Has the hash of each object that the trial has written, by `identityOf`. */
  private readonly written = new Map<string, string>();
  private watched: ObjectRef[] = [];
  private leftOut: readonly string[] = [];
  /** These lines about health were printed since the last change. */
  private readonly shown = new Set<string>();

  constructor(parts: SessionParts, first: RenderedTree) {
    this.parts = parts;
    this.latest = first;
  }

  async follow(signal: AbortSignal): Promise<void> {
    const { context, tree } = this.parts;
    let savedAt = performance.now();
    let lookAt = 0;
    while (!signal.aborted && context.isOutputClosed?.() !== true) {
      if (performance.now() - savedAt > IDLE_HOURS * 3_600_000)
        return context.print(`The trial ends, because no file has changed for ${IDLE_HOURS} hours.`);
      if (tree.hasChanged()) {
        savedAt = performance.now();
        lookAt = 0;
        await this.build(signal);
      }
      if (performance.now() >= lookAt) {
        await this.look();
        lookAt = performance.now() + HEALTH_POLL_MS;
      }
      await sleep(FILE_POLL_MS);
    }
  }

  /** After a mistake in a file, the site keeps the last change that could be built. */
  private async build(signal: AbortSignal): Promise<void> {
    const { context, tree } = this.parts;
    try {
      this.latest = await tree.render();
      this.isApplied = false;
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError || error instanceof AggregateError)) throw error;
      for (const each of allErrorsIn(error)) context.printError(plainText(explainError(each)));
    }
  }

  /** A lost connection does not end the trial. The agent decides that, when the Lease expires. */
  private async look(): Promise<void> {
    try {
      if (this.isApplied) await this.parts.lease.confirm();
      else await this.applyChanges();
      this.isApplied = true;
      await this.showHealth();
    } catch (error) {
      if (error instanceof TrialEnded || !(error instanceof AppError) || error.code === "usage") throw error;
      this.show(`waiting: ${formatError(error)}`);
    }
  }

  private async applyChanges(): Promise<void> {
    const { context, lease, trial, jobs } = this.parts;
    const { manifest, rendered } = this.latest;
    const { signed, holder, bundle } = trial;
    const { written } = this;
    if (manifest.name !== bundle) throw new AppError("usage", `the bundle's name has changed to ${manifest.name}`);
    const { objects } = rendered;
    const { writes, leftOut } = planWrites({ objects, phases: manifest.phases, signed, written, jobs, holder });
    if (writes.length > MAX_TRIAL_OBJECTS)
      throw new AppError("usage", `${writes.length} objects differ, and a trial can change ${MAX_TRIAL_OBJECTS}`);
    const answer = await lease.announce(writes.map(({ ref }) => ref));
    const answers = new Map(answer.objects.map((each) => [identityOf(each.ref), each]));
    for (const identity of written.keys().filter((each) => !answers.has(each))) {
      written.delete(identity);
      context.print(`removed: ${identity}`);
    }
    for (const write of writes) {
      const identity = identityOf(write.ref);
      if (written.get(identity) === write.hash) continue;
      const refusal = answers.get(identity)?.reason ?? (await this.write(write));
      if (refusal !== null) leftOut.push(`${identity}: ${refusal}`);
    }
    for (const note of leftOut.filter((each) => !this.leftOut.includes(each))) context.print(`left out: ${note}`);
    this.leftOut = leftOut;
    const workloads = objects.filter(({ ref }) => isRestartable(ref) && identityOf(ref) in signed);
    const shown = [...workloads, ...writes.filter(({ ref }) => written.has(identityOf(ref)))];
    this.watched = [...new Map(shown.map(({ ref }) => [identityOf(ref), ref])).values()];
  }

  /** Returns why the API server refuses the object, or null if it is written. */
  private async write({ ref, object, hash }: Write): Promise<string | null> {
    const { context, cluster, lease, trial } = this.parts;
    const identity = identityOf(ref);
    try {
      const live = identity in trial.signed ? await cluster.get(ref) : null;
      const ignored = this.latest.rendered.overlooked.get(formatRef(ref))?.ignored ?? [];
      const sent = live === null ? object : withoutFieldsOfSite(object, live, ignored);
      await lease.confirm();
      await cluster.apply(sent, { force: false });
      if (setsReplicas(object) && !setsReplicas(sent))
        context.printNotes("left out", [`the replicas of ${identity}, which the signed version does not control`]);
    } catch (error) {
      if (error instanceof Refused) return error.message;
      throw error;
    }
    this.written.set(identity, hash);
    this.shown.clear();
    context.print(`applied: ${identity}`);
    return null;
  }

  private async showHealth(): Promise<void> {
    const { cluster } = this.parts;
    const read = this.watched.map((ref) => readTrouble(cluster, ref, this.latest.rendered.health));
    const troubles = (await Promise.all(read)).filter((each) => each !== null);
    if (troubles.length === 0 && !this.shown.has(HEALTHY)) this.shown.clear();
    if (troubles.length === 0) return this.show(HEALTHY);
    for (const { text, isFailure, log } of troubles) this.show(`${isFailure ? "failing" : "waiting"}: ${text}`, log);
  }

  private show(line: string, log: readonly string[] = []): void {
    if (this.shown.has(line)) return;
    this.shown.delete(HEALTHY);
    this.shown.add(line);
    this.parts.context.print(
      line,
      log.map((each) => `  | ${each}`),
    );
  }
}

const HEALTHY = "healthy";
