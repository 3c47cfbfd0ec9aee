import { type AuditEntry, type Origin, UNKNOWN_ORIGIN } from "../../shared/audit/entry.ts";
import { ROOT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { SITE_NAMESPACE } from "../../shared/contract/documents/site-record.ts";
import { isActionRequest, type OperationRequest } from "../../shared/contract/messages/site-operation.ts";
import { roleSigners } from "../../shared/verify/root.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import { requireThreshold } from "../../shared/verify/threshold.ts";
import { recordEntry, rootEntry } from "../audit/document-entries.ts";
import type { LogCommand, OperationCommand } from "../people/commands.ts";
import type { AcceptedRecord } from "../repository/repository-state.ts";
import type { Run } from "../rollout/model/run.ts";
import type { RolloutChange } from "../rollout/requests/apply-file.ts";

/** Describes what a person asked the hub to do. */
export interface AuditedCommand {
  action: string;
  /** The target is written like `run pos-3` or `site s-4`. */
  target: string;
  who: string;
  reason: string;
  origin?: Origin | undefined;
  /** Says what was done, for commands whose effect no run shows. */
  result?: string;
  /** Names the pauses that the command has ended, which may be those of other people. */
  ended?: readonly string[];
}

interface AuditedDecision {
  command?: AuditedCommand | undefined;
  changes: readonly RolloutChange[];
  /** These are the runs that the decision changed. */
  decided: readonly Run[];
  /** These are the runs as they were before the decision. */
  known: ReadonlyMap<string, Run>;
  now: number;
}

/** Returns the audit entries for a person's command, and for the Git commits that started runs. */
export function auditEntries({ command, changes, decided, known, now }: AuditedDecision): AuditEntry[] {
  const at = formatTimestamp(now);
  const started = decided.filter(({ id }) => !known.has(id));
  const committed = started.filter(({ reason }) => reason === undefined);
  const entries = committed.map((run): AuditEntry => {
    const move = changes.find(({ seen }) => seen.name === run.rollout)?.seen.move;
    const origin = { by: "commit", address: null, claimedAddress: null } as const;
    const signed = move?.signedBy === undefined ? {} : { signedBy: [...move.signedBy] };
    const after = { ...stateOf(run), commit: run.commit, ...signed };
    const who = run.startedBy ?? "an unknown author";
    return { at, who, ...origin, action: "start", target: `run ${run.id}`, reason: null, before: null, after };
  });
  if (command === undefined) return entries;
  const { origin = UNKNOWN_ORIGIN, result, ended = [], ...asked } = command;
  const changed = decided.filter((run) => !committed.includes(run) && isTarget(run, command, known));
  const after = result === undefined ? statesOf(changed) : { result };
  return [
    ...entries,
    {
      at,
      ...asked,
      ...origin,
      before: statesOf(changed.flatMap(({ id }) => known.get(id) ?? [])),
      after: ended.length === 0 ? after : { ...after, ended: [...ended] },
    },
  ];
}

/** Returns no entry for a hub's first root, because that root changes nothing. */
export function rootAuditEntries(before: AcceptedRoot | undefined, after: AcceptedRoot, now: number): AuditEntry[] {
  if (before === undefined) return [];
  const signedBy = [before, after].flatMap(({ root }) =>
    requireThreshold(after.document, ROOT_NAMESPACE, roleSigners(root, "root"), "root"),
  );
  const signing = { at: formatTimestamp(now), signedBy: [...new Set(signedBy)] };
  return [rootEntry(before.root.document, after.root.document, signing)];
}

/** Returns no entry for a site record that was only verified again. */
export function recordAuditEntries(
  before: AcceptedRecord | undefined,
  after: AcceptedRecord,
  roots: readonly AcceptedRoot[],
  now: number,
): AuditEntry[] {
  const root = roots.find((each) => each.root.document.number === after.root)?.root;
  if (root === undefined || before?.record.number === after.record.number) return [];
  // The record is already accepted. This call only finds out who signed it.
  const signers = { ...roleSigners(root, "site"), threshold: 0 };
  const signedBy = requireThreshold(after.document, SITE_NAMESPACE, signers, "site record");
  return [recordEntry(before?.record, after.record, { at: formatTimestamp(now), signedBy })];
}

/** Records who asked for which logs. */
export function logAuditEntry({ site, query, who, origin }: LogCommand, now: number): AuditEntry {
  const after = Object.fromEntries(
    Object.entries(query).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
  );
  return {
    at: formatTimestamp(now),
    who,
    ...origin,
    action: "logs",
    target: `site ${site}`,
    reason: null,
    before: null,
    after,
  };
}

function operationDetails(request: OperationRequest): AuditEntry["after"] {
  if (isActionRequest(request)) {
    const { bundle, action, id } = request;
    const parameters = request.do === "run" ? Object.entries(request.parameters).map((each) => each.join("=")) : [];
    return { bundles: [bundle], action, ...(id !== undefined && { id }), ...(parameters.length > 0 && { parameters }) };
  }
  return {
    ...(request.bundles !== undefined && { bundles: request.bundles }),
    ...(request.do === "suspend" && { for: request.for }),
    ...(request.do === "restart" && { workload: request.workload }),
    ...(request.do === "restart" && request.namespace !== undefined && { namespace: request.namespace }),
  };
}

/** Records who asked a site for which operation. The site's events say what it then did. */
export function operationAuditEntry({ site, request, who, reason, origin }: OperationCommand, now: number): AuditEntry {
  return {
    at: formatTimestamp(now),
    who,
    ...origin,
    action: request.do,
    target: `site ${site}`,
    reason,
    before: null,
    after: operationDetails(request),
  };
}

/** A decision can also change runs that the command does not name. */
function isTarget({ id, phase }: Run, { action, target }: AuditedCommand, known: ReadonlyMap<string, Run>): boolean {
  if (target === `run ${id}` || (action === "start" && !known.has(id))) return true;
  return target === "fleet" && phase.kind !== known.get(id)?.phase.kind;
}

/** Returns the phase and version of a single run, or the phases of several runs by id. */
function statesOf(runs: readonly Run[]): AuditEntry["before"] {
  const [first, ...others] = runs;
  if (first === undefined) return null;
  return others.length === 0 ? stateOf(first) : Object.fromEntries(runs.map(({ id, phase }) => [id, phase.kind]));
}

function stateOf({ id, target, phase, plan }: Run) {
  const wave = phase.kind === "rolling" ? { wave: plan.waves[phase.wave]?.name ?? "" } : {};
  return { run: id, bundle: target.bundle, version: target.version, phase: phase.kind, ...wave };
}
