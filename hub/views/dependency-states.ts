import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { DependencyName, DependencyState } from "../common/contract/dependencies.ts";
import type { MirrorFacts } from "../mirror/mirror-watch.ts";
import type { StandbyFacts } from "../standby/standby-facts.ts";

/**
 * Each failure is the message of an error, or null if the last attempt succeeded. The facts of a
 * dependency are left out if the hub runs without it.
 */
export interface DependencyFacts {
  database: { failure: string | null; isLeaseValid: boolean };
  repository: { failure: string | null };
  broker: { failure: string | null };
  mirror?: MirrorFacts;
  certificate?: CertificateFacts | undefined;
  standbys?: readonly StandbyFacts[];
}

interface CertificateFacts {
  endsAt: number;
  /** Says why the files of the certificate could not be read again. */
  failure: string | null;
  /** The operator wants an alert this long before the certificate ends. */
  alertMs: number;
}

export interface Dependency {
  name: DependencyName;
  state: DependencyState;
  message: string;
  /** No alert is sent before this time. */
  alertAt?: number;
}

/** This is long enough to publish a root with a new certificate, and for most sites to fetch it. */
const RENEWAL_MS = 21 * 86_400_000;
/** File systems refuse writes shortly before their last block is used. */
const FULL_BYTES = 64 * 1024;
/** A disk is nearly full if it is below both limits. */
const NEARLY_FULL = { bytes: 1e9, percent: 5 };
const MAX_NAMES = 3;

/**
 * Gives each dependency of the hub its state. The API, the web UI, the `doctor` commands, metrics
 * and alerts all show this result, so that they cannot disagree.
 */
export function dependencyStates(facts: DependencyFacts, now: number): Dependency[] {
  const { database, repository, broker, mirror, certificate, standbys = [] } = facts;
  const silence = database.isLeaseValid ? null : "the database does not answer";
  return [
    unlessFailed("database", database.failure ?? silence, "the hub can write to it"),
    unlessFailed("repository", repository.failure, "the hub polls it without an error"),
    unlessFailed("broker", broker.failure, "the hub can exchange messages with sites"),
    mirror ? mirrorState(mirror) : unused("mirror"),
    certificate ? certificateState(certificate, now) : unused("certificate"),
    standbys.length > 0 ? standbyState(standbys) : unused("standby"),
  ];
}

function unlessFailed(name: DependencyName, failure: string | null, message: string): Dependency {
  return failure === null ? { name, state: "ok", message } : { name, state: "failed", message: failure };
}

function unused(name: DependencyName): Dependency {
  return { name, state: "unused", message: `the hub has no ${name}` };
}

export function mirrorState({ failure, lacks, free }: MirrorFacts): Dependency {
  const name = "mirror";
  const faults = [
    free !== null && free.bytes < FULL_BYTES ? "the disk of the mirror is full" : failure,
    lacks.length > 0 ? `sites cannot download ${listFirst(lacks, MAX_NAMES)}` : null,
  ].filter((fault) => fault !== null);
  if (faults.length > 0) return { name, state: "failed", message: faults.join("; ") };
  if (free !== null && free.bytes < NEARLY_FULL.bytes && free.percent < NEARLY_FULL.percent) {
    const message = `the disk of the mirror has only ${Math.ceil(free.bytes / 1e6)} MB free`;
    return { name, state: "warning", message };
  }
  return { name, state: "ok", message: "sites can download the versions of all rollouts" };
}

export function certificateState({ endsAt, failure, alertMs }: CertificateFacts, now: number): Dependency {
  const name = "certificate";
  if (endsAt <= now) return { name, state: "failed", message: `the certificate ended ${formatTimestamp(endsAt)}` };
  if (failure !== null)
    return { name, state: "failed", message: `the hub keeps its old certificate, and could not restart: ${failure}` };
  const message = `the certificate ends ${formatTimestamp(endsAt)}`;
  if (endsAt - now > Math.max(RENEWAL_MS, alertMs)) return { name, state: "ok", message };
  return { name, state: "warning", message, alertAt: endsAt - alertMs };
}

function standbyState(standbys: readonly StandbyFacts[]): Dependency {
  const states = new Set(standbys.map(({ state }) => state));
  const state = states.has("missing") ? "failed" : states.has("lacking") ? "warning" : "ok";
  return { name: "standby", state, message: standbys.map(describeStandby).join("; ") };
}

function describeStandby({ name, state, seenAt, lacks: { count, examples }, failure }: StandbyFacts): string {
  if (state === "ready") return `${name} is ready to take over`;
  if (state === "missing") return `${name} was last seen at ${formatTimestamp(seenAt)}`;
  const more = count > examples.length ? ` and ${count - examples.length} more` : "";
  const lacks = `${examples.join(", ")}${more}`;
  if (state === "filling") return `${name} is filling its mirror${count > 0 ? `, and still lacks ${lacks}` : ""}`;
  return `${name} ${count > 0 ? `lacks ${lacks}` : "cannot fill its mirror"}${failure === null ? "" : ` (${failure})`}`;
}
