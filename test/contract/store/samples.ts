import type { BundleCrashes } from "../../../hub/features/crashes/crash-entry.ts";
import { newSite } from "../../../hub/fleet/apply-message.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import type { JoinBatch, StoredJoinRequest } from "../../../hub/joins/join-batch.ts";
import type { Session } from "../../../hub/people/session.ts";
import type { ArchivedRun } from "../../../hub/rollout/model/archived-run.ts";
import { UNTOUCHED } from "../../../hub/rollout/model/run.ts";
import type { SeenRollout } from "../../../hub/rollout/model/seen-rollout.ts";
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import type { StoredRun } from "../../../hub/rollout/model/stored-run.ts";
import type { AlertState } from "../../../hub/store/alert-state.ts";
import type { Batch, CommitStatus, Notice, SiteAssignment, StoredRecord } from "../../../hub/store/store.ts";
import type { AuditEntry } from "../../../shared/audit/entry.ts";
import { type SiteOutcome, withRolloutDefaults } from "../../../shared/contract/documents/rollout.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import type { SignedDocument } from "../../../shared/ports.ts";

const AT = "2026-11-02T08:00:00Z";

export function signed(text: string): SignedDocument {
  return { body: new TextEncoder().encode(text), signatures: new Map([["root", `${text} by root`]]) };
}

export function record(site: string, text: string): StoredRecord {
  return { site, root: 2, document: signed(text), proof: `${text} by the hub` };
}

export function site(id: string, changes: Partial<Site> = {}): Site {
  const report = { number: 3, boot: "00112233445566aa", root: 1, record: 1, at: AT, synced: true, items: [] };
  return { ...newSite(id), heardAt: 1_000, report: { body: report, at: 1_000 }, event: 4, ...changes };
}

export function run(id: string, changes: Partial<StoredRun["run"]> = {}, sites: StoredRun["sites"] = []): StoredRun {
  const stored: StoredRun["run"] = {
    id,
    rollout: "pos",
    commit: "c1",
    spec: withRolloutDefaults({ kind: "Rollout/v1", bundle: "pos", version: "1.4.2", sites: { role: "store" } }),
    target: {
      bundle: "pos",
      version: "1.4.2",
      digest: "d1",
      pair: [1, 7],
      floor: [1, 6],
      given: { REPLICAS: 2 },
      values: "0011223344556677",
    },
    plan: { seed: "s", waves: [], left: [], doubly: [] },
    startedAt: 1_000,
    stage: { kind: "rolling", wave: 0 },
    phase: { kind: "rolling", wave: 0, step: "opening", since: 1_000 },
    place: changes.startedAt ?? 1_000,
    purpose: { kind: "release" },
    ...UNTOUCHED,
    ...changes,
  };
  return { run: stored, sites };
}

export function archived(id: string): ArchivedRun {
  const { plan: _plan, spec: _spec, ...rest } = run(id).run;
  const waves = [{ name: "rest", soakSeconds: 0, success: "100%", counts: { succeeded: 1 } }];
  return { ...rest, phase: { kind: "superseded", by: "r9", at: 2_000 }, waves };
}

export function progress(wave: number, outcome: SiteOutcome = "pending"): SiteProgress {
  return { wave, outcome, since: 1_000, assignedAt: null, dueAt: null, code: null };
}

export function assignment(of: string, changes: Partial<SiteAssignment> = {}): SiteAssignment {
  return {
    site: of,
    set: { fleet: "shops", site: of, term: 1, number: 5, root: 1, expires: AT, items: [] },
    frame: new Uint8Array([0, 255, 1]),
    assigned: { pos: { run: "r1", digest: "d1", values: "", record: 4, introduced: [1, 5], at: 1_000 } },
    ...changes,
  };
}

export function seen(name: string, changes: Partial<SeenRollout> = {}): SeenRollout {
  return { name, commit: "c1", sha256: "h1", version: "1.4.2", refused: null, ...changes };
}

export function status(rollout: string, state: CommitStatus["state"] = "pending"): CommitStatus {
  return { rollout, commit: "c1", state, words: "moves" };
}

export function alerts(site: string): AlertState {
  return { alerts: [], pending: { offline: { [site]: 1_000 } } };
}

export function event(number: number, words = `event ${number}`): SiteEvent {
  return { number, at: AT, kind: "committed", bundle: "pos", words };
}

export function notice(words: string): Notice {
  return { at: 2_000, event: { number: 1, at: AT, kind: "refused", code: "sender", words } };
}

export function joinBatch(name: string, changes: Partial<JoinBatch> = {}): JoinBatch {
  const tokens = [{ hash: `hash of ${name}`, limit: 800 }];
  return { name, createdAt: 1_000, createdBy: "ada", until: 9_000, revoked: null, tokens, ...changes };
}

export function joinRequest(id: string, batch: string | null): StoredJoinRequest {
  const file = batch === null ? null : { batch, token: `hash of ${batch}` };
  const request = { statement: "{}", mac: "0".repeat(64), signature: "A".repeat(86) };
  return { id, file, request, firstSeen: 1_000, lastSeen: 2_000, address: "192.0.2.7", joined: false };
}

export function session(id: string, usedAt = 5): Session {
  return { id, startedAt: 5, usedAt, by: { kind: "token", hash: "h1" } };
}

export function auditEntry(reason: string): AuditEntry {
  const origin = { by: "token", address: "10.0.0.1", claimedAddress: null } as const;
  const change = { action: "pause", target: "run pos-2", before: { phase: "rolling" }, after: { phase: "paused" } };
  return { at: AT, who: "ada", ...origin, ...change, reason };
}

export function crashes(bundle: string): BundleCrashes {
  return { bundle, entries: [{ version: "d1 ", name: "1.1.0", state: "open", since: 1_000, rollouts: [bundle] }] };
}

/** One of everything. */
export const everything: Batch = {
  meta: { term: 3, restored: null },
  sites: [site("s1")],
  runs: [run("r0"), run("r1", {}, [["s1", progress(0)]])],
  archive: [archived("r0")],
  assignments: [assignment("s1")],
  rollouts: [seen("pos")],
  statuses: [status("pos")],
  crashes: [crashes("pos")],
  alerts: alerts("s1"),
  trouble: { at: 9, causes: {}, silences: { s1: 3 } },
  diffs: [{ run: "r1", hash: "h1", diff: { objects: [], unchanged: 1 } }],
  records: [record("s1", "record")],
  root: { number: 1, document: signed("root") },
  events: [{ site: "s1", at: 1_000, event: event(4) }],
  connections: [{ site: "s1", at: 1_000, isOnline: true }],
  faults: [{ site: "s1", cause: "unhealthy", bundle: "pos", since: 1, until: 9 }],
  notices: [notice("started")],
  joinBatches: [joinBatch("stores")],
  joinRequests: [joinRequest("j1", "stores")],
  sessions: [session("c1")],
  audit: [auditEntry("first")],
};
