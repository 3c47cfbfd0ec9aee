import type { Revision } from "../../../agent/store/store.ts";
import type { HealthVerdict } from "../../../shared/kubernetes/health.ts";
import type { Random } from "../random.ts";
import type { Behaviour, Version } from "../versions.ts";

/** What a cluster was given. */
export interface Applied extends Pick<Revision, "version" | "given" | "record"> {
  key: string;
  nature: Behaviour;
  /** When the first object is applied. */
  since: number;
  /** Its Job changes the data, which older programs cannot read then. */
  migrates: boolean;
  /** When all objects are applied. */
  at: number;
  /** When the objects become healthy. */
  healthyAt: number;
  /** When a `mayfly` becomes unhealthy. */
  endsAt: number;
  /** When healthy objects broke down, and when they were repaired. */
  brokeAt?: number;
  repairedAt?: number;
}

interface Attempt {
  /** An update begins. Only that lets a repaired cluster start again. */
  isTried: boolean;
  runsJobs: boolean;
  now: number;
}

/** The objects of one bundle in the cluster of a site. They exist without an agent. */
export class SimCluster {
  /** Oldest first. */
  readonly history: Applied[] = [];
  /** Factors for the time until objects are applied, and until they are healthy then. */
  readonly slowness = { apply: 1, start: 1 };
  readonly behaviourOf: (version: Version, values: string) => Behaviour;
  private readonly random: Random;
  private applied: Applied | null = null;
  /** Until then, the Pods of a restart are not ready. */
  private restartsUntil = 0;

  constructor(random: Random, behaviourOf: SimCluster["behaviourOf"]) {
    this.random = random;
    this.behaviourOf = behaviourOf;
  }

  apply(state: Revision, content: Version, { isTried, runsJobs, now }: Attempt): void {
    const { digest, values, version, given, record } = state;
    const key = `${digest} ${values} ${record}`;
    const nature = this.behaviourOf(content, values);
    if (this.applied?.key === key && (!isTried || this.applied.nature === nature)) return;
    const { random, slowness } = this;
    const at = now + slowness.apply * random.delay(2_000);
    const healthyAt = at + slowness.start * random.delay(5_000);
    const endsAt = healthyAt + random.between(10_000, 300_000);
    const migrates = runsJobs && nature !== "refused" && content.phases?.[0]?.noReturn === true;
    this.applied = { version, given, record, key, nature, since: now, migrates, at, healthyAt, endsAt };
    this.history.push(this.applied);
    this.restartsUntil = 0;
  }

  restartPods(until: number): void {
    this.restartsUntil = until;
  }

  /** Healthy objects stay unhealthy until they are repaired or replaced. That happens only once. */
  breakDown(now: number): void {
    if (this.applied !== null && this.verdict(now).health === "healthy") this.applied.brokeAt ??= now;
  }

  repair(now: number): void {
    if (this.applied?.brokeAt !== undefined) this.applied.repairedAt ??= now;
  }

  isBroken(): boolean {
    return this.applied?.brokeAt !== undefined && this.applied.repairedAt === undefined;
  }

  isApplied(now: number): boolean {
    return this.applied !== null && this.applied.nature !== "refused" && now >= this.applied.at;
  }

  isRefused(now: number): boolean {
    return this.applied !== null && this.applied.nature === "refused" && now >= this.applied.at;
  }

  /** This version breaks the connection of the site. */
  isDeaf(now: number): boolean {
    return this.applied?.nature === "deaf" && now >= this.applied.at;
  }

  verdict(now: number): HealthVerdict {
    const { applied } = this;
    if (applied === null || now < Math.max(applied.healthyAt, this.restartsUntil))
      return { health: "progressing", reason: "starting" };
    if (this.isBroken()) return { health: "progressing", reason: "keeps crashing" };
    switch (applied.nature) {
      case "unwell":
        return { health: "progressing", reason: "not ready" };
      case "broken":
        return { health: "failed", reason: "crashes" };
      case "mayfly":
        return now < applied.endsAt ? { health: "healthy" } : { health: "progressing", reason: "not ready again" };
      default:
        return { health: "healthy" };
    }
  }

  /** When the objects change without an agent. */
  changesAt(now: number): number | null {
    const { applied } = this;
    if (applied === null) return null;
    const ahead = [
      applied.at,
      applied.healthyAt,
      this.restartsUntil,
      ...(applied.nature === "mayfly" ? [applied.endsAt] : []),
    ];
    const next = Math.min(...ahead.filter((at) => at > now));
    return Number.isFinite(next) ? next : null;
  }
}
