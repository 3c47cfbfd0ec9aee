import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { ClusterUse } from "../../broker/bus.ts";
import type { MirrorFacts } from "../../features/mirror/mirror-watch.ts";
import type { StandbyFacts } from "../../features/standby/standby-facts.ts";
import type { PollResult } from "../../repository/poll-result.ts";
import type { Deliveries } from "../../sending/retrying-sender.ts";
import { type Dependency, untried, unused } from "./dependency.ts";
import { standbyState } from "./standby-state.ts";
import { type CertificateFacts, certificateState, keyState, type RootFacts, rootState } from "./trust-states.ts";

/**
 * Each failure is the message of an error, or null if the last attempt succeeded. The facts of a
 * dependency are left out if the hub runs without it.
 */
export interface DependencyFacts {
  database: { failure: string | null; isLeaseValid: boolean };
  repository: RepositoryFacts;
  broker: { failure: string | null; hasMessages: boolean; cluster?: ClusterUse | undefined };
  mirror?: MirrorFacts;
  /** `assignKey` is the public part of the hub's key. */
  trust?: RootFacts & { assignKey: string };
  certificate?: CertificateFacts | undefined;
  standbys?: readonly StandbyFacts[];
  receivers?: readonly (Deliveries & { name: string })[];
  statuses?: Deliveries | undefined;
}

interface RepositoryFacts {
  failure: string | null;
  /** This is null until a poll has reached the Git server. */
  result: PollResult | null;
  /** The newest commit of `main` that the hub has read since its start, and when it read that. */
  read: { commit: string; at: number } | null;
}

/** File systems refuse writes shortly before their last block is used. */
const FULL_BYTES = 64 * 1024;
/** A disk is nearly full if it is below both limits. */
const NEARLY_FULL = { bytes: 1e9, percent: 5 };
const MAX_NAMES = 3;
const CLUSTER_REFUSES =
  "no site gets into the MQTT cluster, so the sites use the hub's own broker; " +
  "check that they reach the cluster, and that the cluster reaches /mqtt/auth/ at the leading hub";

/**
 * Gives each dependency of the hub its state. The API, the web UI, the `doctor` commands, metrics
 * and alerts all show this result, so that they cannot disagree. A message changes only when there
 * is news, because each change is sent to every open page.
 */
export function dependencyStates(facts: DependencyFacts, now: number): Dependency[] {
  const { database, repository, broker, mirror, trust, certificate, standbys = [], receivers = [] } = facts;
  const leader = {
    root: trust?.root ?? null,
    pins: certificate?.pins ?? null,
    hasBroker: broker.cluster !== undefined,
  };
  return [
    databaseState(database),
    repositoryState(repository),
    brokerState(broker),
    mirror ? mirrorState(mirror) : unused("mirror"),
    certificate ? certificateState(certificate, now) : unused("certificate"),
    standbys.length > 0 ? standbyState(standbys, leader, now) : unused("standby"),
    trust ? rootState(trust) : unused("root"),
    trust ? keyState(trust.assignKey, trust.root) : unused("key"),
    receivers.length > 0 ? receiversState(receivers) : unused("receivers"),
    facts.statuses ? statusesState(facts.statuses) : unused("statuses"),
  ];
}

function databaseState({ failure, isLeaseValid }: DependencyFacts["database"]): Dependency {
  const name = "database";
  if (failure === null && isLeaseValid) return { name, state: "ok", message: "the hub's last write has succeeded" };
  return { name, state: "failed", message: failure ?? "the database does not answer" };
}

function repositoryState({ failure, result, read }: RepositoryFacts): Dependency {
  const name = "repository";
  const { main = null, branches = [], records = [] } = result ?? {};
  const blocking = failure ?? main;
  if (blocking !== null) return { name, state: "failed", message: blocking };
  if (branches.length > 0) return { name, state: "failed", message: firstOf(branches), isForWholeFleet: true };
  if (records.length > 0) return { name, state: "warning", message: firstOf(records), isForWholeFleet: true };
  if (read === null) return untried(name, "the hub has not read main since it started");
  const commit = `commit ${read.commit.slice(0, 9)} of main`;
  return { name, state: "ok", message: `the hub read ${commit} at ${formatTimestamp(read.at)}`, isForWholeFleet: true };
}

function firstOf([first = "", ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first}; \`skerry fleet events\` lists ${others.length} more`;
}

function brokerState({ failure, hasMessages, cluster }: DependencyFacts["broker"]): Dependency {
  const name = "broker";
  if (failure !== null) return { name, state: "failed", message: failure };
  if (cluster === "refusing") return { name, state: "warning", message: CLUSTER_REFUSES };
  if (cluster === "empty") return untried(name, "the hub is connected to the MQTT cluster, but no site is");
  if (!hasMessages) return untried(name, "no site has sent a message since the hub started");
  return { name, state: "ok", message: "the hub has received messages of sites" };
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

/** No site depends on commit statuses, so a refusal is only a warning. */
function statusesState({ failure, sentAt }: Deliveries): Dependency {
  const name = "statuses";
  if (failure !== null) return { name, state: "warning", message: failure, isForWholeFleet: true };
  if (sentAt === null) return untried(name, "no commit status has been sent since the hub started");
  return { name, state: "ok", message: `the Git server last accepted a commit status at ${formatTimestamp(sentAt)}` };
}

function receiversState(receivers: NonNullable<DependencyFacts["receivers"]>): Dependency {
  const name = "receivers";
  const texts = receivers.map(({ name: receiver, failure, sentAt }) => {
    if (failure !== null) return `${receiver} does not accept alerts: ${failure}`;
    if (sentAt === null) return `no alert has been sent to ${receiver} since the hub started`;
    return `${receiver} last accepted an alert at ${formatTimestamp(sentAt)}`;
  });
  const message = texts.join("; ");
  const failed = receivers.filter(({ failure }) => failure !== null).length;
  if (failed > 0) return { name, state: failed < receivers.length ? "warning" : "failed", message };
  return receivers.some(({ sentAt }) => sentAt === null) ? untried(name, message) : { name, state: "ok", message };
}
