import type { Origin } from "../../shared/audit/entry.ts";
import type { JoinBatchView, JoinList, NewJoinBatch } from "../../shared/contract/api/joins.ts";
import { canonicalJson, equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { JoinStatement } from "../../shared/contract/messages/join.ts";
import { toRelay } from "../../shared/contract/messages/relayed-documents.ts";
import { joinTokenHash, parseStatement } from "../../shared/crypto/join-secret.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { SerialQueue } from "../../shared/process/serial-queue.ts";
import { RateLimit } from "../../shared/rate-limit.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import type { JoinBatch, JoinToken, StoredJoinRequest } from "../joins/join-batch.ts";
import { type JoiningMachine, joinBatchView, joinList } from "../joins/join-list.ts";
import type { JoinCall, JoinPort, JoinResult } from "../joins/join-port.ts";
import {
  type JoinContext,
  type JoinRefusal,
  joinRefusal,
  recordRefusal,
  revokedRefusal,
  unknownRoot,
} from "../joins/join-refusal.ts";
import type { AcceptedRecord } from "../repository/repository-state.ts";
import { notice } from "../store/notice.ts";
import type { Batch, StoredState, Writer } from "../store/store.ts";
import type { EngineState } from "./engine-state.ts";
import { joinRecords } from "./join-records.ts";

/** A machine without a join file is forgotten this long after its last request. */
const GUEST_KEPT_MS = 3_600_000;
/**
 * This many statements are kept for one report key. A machine's statement changes with its version
 * and its hostname.
 */
const MAX_STATEMENTS = 4;
/** The time of a machine's last request is stored at most this often. */
const LAST_SEEN_STORED_MS = 86_400_000;
/** An event about refused machines is written at most this often for each reason and batch. */
const MISUSE_REPORTED_MS = 3_600_000;
const ENDED_BATCH_KEPT_MS = 90 * 86_400_000;

export interface SiteJoinsOptions {
  fleet: string;
  stored: Pick<StoredState, "joinBatches" | "joinRequests">;
  state: Pick<EngineState, "rootsForSites" | "recordOfKey">;
  writer: Pick<Writer, "commit">;
  clock: Pick<Clock, "now" | "monotonic">;
  log: Log;
}

interface Machine {
  entry: StoredJoinRequest;
  statement: JoinStatement;
  /** This is the value of `lastSeen` in the store. */
  lastSeenStored: number;
}

/**
 * Tracks the machines that ask to join the fleet. They wait until the fleet repository has a signed
 * site record with their keys. A repeated request is answered without a write.
 */
export class SiteJoins implements JoinPort {
  private readonly options: Omit<SiteJoinsOptions, "stored">;
  private readonly batches = new Map<string, JoinBatch>();
  /** The keys are the hashes of the tokens. */
  private readonly tokens = new Map<string, { batch: string; token: JoinToken }>();
  /** The keys are the ids of the requests. */
  private readonly machines = new Map<string, Machine>();
  private readonly misuses = new RateLimit(1, MISUSE_REPORTED_MS);
  /** Changes run one after the other, so that each change sees the previous one. */
  private readonly changes = new SerialQueue();

  constructor({ stored, ...options }: SiteJoinsOptions) {
    this.options = options;
    this.apply(stored);
  }

  roots(): readonly AcceptedRoot[] {
    return this.options.state.rootsForSites;
  }

  async ask(call: JoinCall): Promise<JoinResult> {
    const { request, address } = call;
    const id = sha256Hex(canonicalJson(request));
    const known = this.machines.get(id);
    const statement = known?.statement ?? parseStatement(request);
    const accepted = this.options.state.recordOfKey(statement.reportKey);
    if (accepted !== undefined) return this.accept(statement, accepted, known);
    if (known === undefined) return this.changes.run(() => this.admit(id, statement, call));
    const refusal = this.revokedRefusal(known);
    if (refusal !== null) return refused(refusal);
    known.entry = { ...known.entry, lastSeen: this.options.clock.now(), address };
    if (known.entry.lastSeen - known.lastSeenStored >= LAST_SEEN_STORED_MS)
      await this.changes.run(() => this.commit({ joinRequests: [known.entry] }));
    return { state: "waiting" };
  }

  list(): JoinList {
    return joinList(this.batches.values(), this.joining());
  }

  summary(): { waiting: number; newest: number } | null {
    const waiting = this.joining().filter(({ isWaiting }) => isWaiting);
    if (waiting.length === 0) return null;
    return { waiting: waiting.length, newest: Math.max(...waiting.map(({ entry }) => entry.firstSeen)) };
  }

  create({ name, until, tokens }: NewJoinBatch, who: string, origin?: Origin): Promise<JoinBatchView> {
    return this.changes.run(async () => {
      const known = this.batches.get(name);
      const batch = { name, until: Date.parse(until), tokens };
      if (known !== undefined) {
        // The answer to the first request may have been lost.
        if (equalJson(batch, { name, until: known.until, tokens: known.tokens })) return this.view(known);
        throw new AppError("usage", `there is another batch ${name}: choose another name`);
      }
      const hashes = new Set(tokens.map(({ hash }) => hash));
      if (hashes.size < tokens.length || [...hashes].some((hash) => this.tokens.has(hash)))
        throw new AppError("usage", "two join files have the same secret: create the batch again");
      const createdAt = this.options.clock.now();
      const created = { ...batch, createdAt, createdBy: who, revoked: null };
      const view = this.view(created);
      const ended = [...this.batches.values()].filter((old) => old.until < createdAt - ENDED_BATCH_KEPT_MS);
      await this.commit({
        joinBatches: [created],
        ...joinRecords({ batch: name, limit: view.limit, until: created.until, who, origin, at: createdAt }),
        obsoleteJoinBatches: ended.map((old) => old.name),
      });
      return view;
    });
  }

  revoke(name: string, who: string, origin?: Origin): Promise<JoinBatchView | null> {
    return this.changes.run(async () => {
      const batch = this.batches.get(name);
      if (batch === undefined || batch.revoked !== null) return batch === undefined ? null : this.view(batch);
      const at = this.options.clock.now();
      const revoked = { ...batch, revoked: { at, by: who } };
      const records = joinRecords({ batch: name, limit: null, until: batch.until, who, origin, at });
      await this.commit({ joinBatches: [revoked], ...records });
      return this.view(revoked);
    });
  }

  private async admit(
    id: string,
    statement: JoinStatement,
    { token, request, address }: JoinCall,
  ): Promise<JoinResult> {
    if (this.machines.has(id)) return { state: "waiting" };
    if ((token === null) !== (request.mac === undefined)) {
      throw new AppError("schema", "the request has only one of the two proofs of a join file: token and `mac`", {
        where: "join request",
      });
    }
    const now = this.options.clock.now();
    const file = token === null ? null : this.findFile(joinTokenHash(token));
    const usesFile = ({ entry }: Machine) => entry.file?.token === file?.token.hash && !isExpired(entry, now);
    const others = () => [...this.machines.values()].filter(usesFile);
    const refusal = joinRefusal(statement, {
      fleet: this.options.fleet,
      hasRoot: (digest) => this.roots().some(({ root }) => root.digest === digest),
      now,
      file,
      users: () => new Set(others().map((machine) => machine.statement.reportKey)),
    });
    if (refusal !== null) {
      if (file) await this.reportMisuse(file.batch, refusal, `${statement.hostname} at ${address}`);
      return refused(refusal);
    }
    const expired = [...this.machines.values()].filter((machine) => isExpired(machine.entry, now));
    const replaced = others()
      .filter((machine) => machine.statement.reportKey === statement.reportKey)
      .toSorted((a, b) => b.entry.lastSeen - a.entry.lastSeen)
      .slice(MAX_STATEMENTS - 1);
    const entry = {
      id,
      file: file ? { batch: file.batch.name, token: file.token.hash } : null,
      request,
      firstSeen: now,
      lastSeen: now,
      address,
      joined: false,
    };
    const obsoleteJoinRequests = [...expired, ...replaced].map((machine) => machine.entry.id);
    const change = { joinRequests: [entry], obsoleteJoinRequests };
    // A request without a join file is kept only in memory, or a stranger could fill the disk. The
    // machine asks again after a restart of the hub.
    if (file === null) this.apply(change);
    else await this.commit(change);
    return { state: "waiting" };
  }

  /** Reports a refused machine, because somebody may have a copy of a join file. */
  private async reportMisuse({ name }: JoinBatch, { code, detail }: JoinRefusal, machine: string): Promise<void> {
    const { clock, log } = this.options;
    if (!this.misuses.allows(clock.monotonic(), `${name} ${code}`)) return;
    const message = `machine ${machine} may not join with batch ${name}: ${detail}`;
    log.warn({ code }, message);
    await this.commitEvent("refused", message);
  }

  private async accept(
    statement: JoinStatement,
    { record, document }: AcceptedRecord,
    machine: Machine | undefined,
  ): Promise<JoinResult> {
    const refusal = recordRefusal(statement, record);
    if (refusal !== null) return refused(refusal);
    const first = this.roots().findIndex(({ root }) => root.digest === statement.root);
    if (first === -1) return refused(unknownRoot(statement));
    if (machine?.entry.joined === false) await this.recordJoined(machine, record.id);
    const roots = this.roots().slice(first);
    const trust = { roots: roots.map((root) => toRelay(root.document)), record: toRelay(document) };
    return { state: "accepted", trust };
  }

  private recordJoined({ entry: { id, file }, statement }: Machine, site: string): Promise<void> {
    const origin = file === null ? "without a join file" : `with a join file of batch ${file.batch}`;
    const message = `${site} joined ${origin}: machine ${statement.hostname}`;
    return this.changes.run(async () => {
      const entry = this.machines.get(id)?.entry;
      if (entry === undefined || entry.joined) return;
      await this.commitEvent("run", message, { joinRequests: [{ ...entry, joined: true }] });
    });
  }

  /** A failure is only logged, because it must not change the machine's answer. */
  private async commitEvent(kind: "run" | "refused", message: string, batch: Batch = {}): Promise<void> {
    try {
      await this.commit({ ...batch, notices: [notice(this.options.clock.now(), kind, message)] });
    } catch (error) {
      this.options.log.error({}, `the event "${message}" is not stored: ${formatError(error)}`);
    }
  }

  private findFile(hash: string): JoinContext["file"] {
    const found = this.tokens.get(hash);
    const batch = this.batches.get(found?.batch ?? "");
    return found && batch && { batch, token: found.token };
  }

  private revokedRefusal({ entry }: Machine): JoinRefusal | null {
    const batch = this.batches.get(entry.file?.batch ?? "");
    return batch === undefined ? null : revokedRefusal(batch);
  }

  private joining(): JoiningMachine[] {
    const now = this.options.clock.now();
    const machines = [...this.machines.values()];
    // A machine that was replaced has no site record any more, but it needs a new join file to wait
    // again.
    const useOf = ({ entry, statement }: Machine) => `${entry.file?.token ?? entry.id} ${statement.reportKey}`;
    const joined = new Set(machines.filter(({ entry }) => entry.joined).map(useOf));
    return machines.map((machine) => {
      const { entry, statement } = machine;
      const wasAccepted =
        joined.has(useOf(machine)) || this.options.state.recordOfKey(statement.reportKey) !== undefined;
      const isWaiting = !wasAccepted && !isExpired(entry, now) && this.revokedRefusal(machine) === null;
      return { entry, reportKey: statement.reportKey, isWaiting };
    });
  }

  private view(batch: JoinBatch): JoinBatchView {
    return joinBatchView(
      batch,
      this.joining().filter(({ entry }) => entry.file?.batch === batch.name),
    );
  }

  private async commit(batch: Batch): Promise<void> {
    const joinRequests = (batch.joinRequests ?? []).filter(({ file }) => file !== null);
    await this.options.writer.commit("join", { ...batch, joinRequests });
    this.apply(batch);
  }

  private apply({ joinBatches = [], joinRequests = [], obsoleteJoinBatches = [], obsoleteJoinRequests = [] }: Batch) {
    for (const batch of joinBatches) {
      this.batches.set(batch.name, batch);
      for (const token of batch.tokens) this.tokens.set(token.hash, { batch: batch.name, token });
    }
    for (const entry of joinRequests) {
      const statement = JSON.parse(entry.request.statement) as JoinStatement;
      this.machines.set(entry.id, { entry, statement, lastSeenStored: entry.lastSeen });
    }
    for (const id of obsoleteJoinRequests) this.machines.delete(id);
    for (const name of obsoleteJoinBatches) {
      for (const { hash } of this.batches.get(name)?.tokens ?? []) this.tokens.delete(hash);
      this.batches.delete(name);
      for (const [id, { entry }] of this.machines) if (entry.file?.batch === name) this.machines.delete(id);
    }
  }
}

function isExpired({ file, lastSeen }: StoredJoinRequest, now: number): boolean {
  return file === null && now - lastSeen >= GUEST_KEPT_MS;
}

function refused(refusal: JoinRefusal): JoinResult {
  return { state: "refused", ...refusal };
}
