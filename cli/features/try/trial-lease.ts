import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "../../../shared/errors.ts";
import { identityOf, type KubeObject, type ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import {
  ANSWER_LEASE,
  contentOfLease,
  requestLease,
  type Trial,
  type TrialAnswer,
  trialAnswer,
  trialLease,
  trialRequest,
} from "../../../shared/kubernetes/trial-leases.ts";
import { withDetails } from "../../error-details.ts";
import { type Cluster, Refused } from "./cluster.ts";

const LEASE_SECONDS = 120;
const RENEW_MS = 20_000;
const POLL_MS = 50;
/** The agent answers between two cycles, and a cycle with an update of another bundle is long. */
const ANSWER_WITHIN_MS = 60_000;
const ROLE_FIX = "ask an administrator of the test site for the Role that docs/operate/try.md shows";

/** The trial is over, and the command must write nothing more. */
export class TrialEnded extends AppError {
  constructor(message: string) {
    super("busy", message);
  }
}

/** Returns what the agent says about its site. Throws unless that is a test site. */
export async function readTestSite(cluster: Cluster): Promise<TrialAnswer> {
  const answer = await readAnswer(cluster);
  if (answer?.isLab === true) return answer;
  throw new AppError("scope", "this cluster allows no trials, and nothing was changed", {
    where: `context ${cluster.context}`,
    fix: "use a site whose signed record has `ring: lab`. If this is one, upgrade its agent, and run `skerry-agent doctor` there",
  });
}

async function readAnswer(cluster: Cluster): Promise<TrialAnswer | null> {
  return contentOfLease(await cluster.get(ANSWER_LEASE).catch(explainRefusal), trialAnswer);
}

function explainRefusal(error: unknown): never {
  throw error instanceof Refused && error.status === 403 ? withDetails(error, { fix: ROLE_FIX }) : error;
}

/** Asks the agent for a trial of one bundle, and keeps the Lease until `release`. */
export class TrialLease {
  private readonly cluster: Cluster;
  private readonly bundle: string;
  private readonly holder: string;
  private readonly signal: AbortSignal;
  private readonly id = randomBytes(8).toString("hex");
  private objects: readonly ObjectRef[] = [];
  private lastWrite: Promise<unknown> = Promise.resolve();
  private timer: NodeJS.Timeout | undefined;

  /** `signal` ends all waits for the agent. */
  constructor(cluster: Cluster, { bundle, holder }: { bundle: string; holder: string }, signal: AbortSignal) {
    this.cluster = cluster;
    this.bundle = bundle;
    this.holder = holder;
    this.signal = signal;
  }

  /** A person may replace their own trial, for example after their laptop has crashed. */
  async acquire(): Promise<Trial> {
    const { cluster, bundle, holder } = this;
    const lease = await cluster.get(requestLease(bundle)).catch(explainRefusal);
    const { site, trials } = await readTestSite(cluster);
    const other = trials.find((each) => each.bundle === bundle && each.stage === "running" && each.holder !== holder);
    if (other !== undefined) {
      const fix = "wait until that trial has ended, or use another test site";
      throw new AppError("busy", `${other.holder} is trying ${bundle} at ${site}`, { fix });
    }
    await this.apply(lease, holder).catch(explainRefusal);
    // A renewal that fails is repeated, and the agent says when it has been too late.
    this.timer = setInterval(() => this.write(holder).catch(() => {}), RENEW_MS);
    const trial = await this.waitFor(({ id }) => id === this.id);
    if (trial.stage !== "running") throw new TrialEnded(`${site} allows no trial now, because ${trial.reason}`);
    return trial;
  }

  /** Names all objects that the command wants to write, and returns the agent's answer. */
  async announce(objects: readonly ObjectRef[]): Promise<Trial> {
    const wanted = new Set(objects.map(identityOf));
    const isAnswered = (trial: Trial): boolean => {
      const answered = new Set(trial.objects.map(({ ref }) => identityOf(ref)));
      const hasDropped = trial.objects.some(({ ref, is }) => is !== "changed" && !wanted.has(identityOf(ref)));
      return wanted.isSubsetOf(answered) && !hasDropped;
    };
    const trial = await this.confirm();
    this.objects = objects;
    if (isAnswered(trial)) return trial;
    await this.write(this.holder);
    return await this.waitFor((each) => isAnswered(this.requireRunning(each)));
  }

  /** Throws `TrialEnded` unless the agent still leaves the bundle to this command. */
  async confirm(): Promise<Trial> {
    return this.requireRunning(await this.read());
  }

  async release(): Promise<void> {
    if (this.timer === undefined) return;
    clearInterval(this.timer);
    await this.write(null);
  }

  /** Returns the last trial of the bundle, which may be that of somebody else. */
  async read(): Promise<Trial | undefined> {
    return (await readAnswer(this.cluster))?.trials.find(({ bundle }) => bundle === this.bundle);
  }

  private requireRunning(trial: Trial | undefined): Trial {
    if (trial?.id === this.id && trial.stage === "running") return trial;
    const reason = trial?.id === this.id ? trial.reason : "another one has replaced it";
    throw new TrialEnded(`the trial has ended, because ${reason}`);
  }

  private async waitFor(isReached: (trial: Trial) => boolean): Promise<Trial> {
    const end = performance.now() + ANSWER_WITHIN_MS;
    for (let pauseMs = POLL_MS; ; pauseMs = Math.min(pauseMs * 1.2, 1_000)) {
      await sleep(pauseMs, null, { signal: this.signal });
      const trial = await this.read();
      if (trial !== undefined && isReached(trial)) return trial;
      if (performance.now() < end) continue;
      const cause = trial?.problem === undefined ? "" : `, because it cannot undo the last trial: ${trial.problem}`;
      throw new AppError("unreachable", `the agent has not answered within a minute${cause}`, {
        fix: "look at `skerry-agent status` at the site",
      });
    }
  }

  /** Does nothing if the Lease belongs to another trial by now. A `holder` of null releases it. */
  private write(holder: string | null): Promise<void> {
    const write = async () => {
      const lease = await this.cluster.get(requestLease(this.bundle));
      if (contentOfLease(lease, trialRequest)?.id === this.id) await this.apply(lease, holder);
    };
    const written = this.lastWrite.then(write, write);
    this.lastWrite = written;
    return written;
  }

  /** The server refuses the write if somebody else has written the Lease since it was read. */
  private async apply(read: KubeObject | null, holder: string | null): Promise<void> {
    const renewTime = new Date().toISOString().replace("Z", "000Z");
    const spec = holder === null ? {} : { holderIdentity: holder, leaseDurationSeconds: LEASE_SECONDS, renewTime };
    const lease = trialLease(requestLease(this.bundle), { id: this.id, objects: this.objects }, spec);
    if (read !== null) lease.metadata["resourceVersion"] = String(read.metadata["resourceVersion"]);
    await this.cluster.apply(lease, { force: true });
  }
}
