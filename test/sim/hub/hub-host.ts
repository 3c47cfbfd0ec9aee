import { MAX_IDLE_MS } from "../../../hub/engine/decide.ts";
import { Engine } from "../../../hub/engine/engine.ts";
import { EngineState } from "../../../hub/engine/engine-state.ts";
import { HubCounters } from "../../../hub/features/metrics/counters.ts";
import { acquireLease } from "../../../hub/store/leader-lease.ts";
import type { Batch, Store, Writer } from "../../../hub/store/store.ts";
import { dependencyStates } from "../../../hub/views/dependencies/dependency-states.ts";
import { AppError } from "../../../shared/errors.ts";
import { type Clock, noJournal } from "../../../shared/ports.ts";
import type { AcceptedRoot } from "../../../shared/verify/root-chain.ts";
import { keys } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import type { ObservedRun } from "../checks/facts.ts";
import { PEOPLE } from "../people/people.ts";
import { FLEET, type SimContext } from "../sim-context.ts";
import type { MemoryStore } from "./memory-store.ts";
import { SimBroker } from "./sim-broker.ts";
import type { SimRepository } from "./sim-repository.ts";

const LEASE_MS = 15_000;
/** In stories of weeks, sites are offline for longer than this. */
const LIFETIME_MS = 10 * 86_400_000;
const LONG_REST_MS = 6 * 3_600_000;

/** A process that can be suspended, as by SIGSTOP. It does its work when it continues. */
class Life {
  alive = true;
  isStopped = false;
  private later: (() => void)[] = [];

  run(work: () => void): void {
    if (!this.alive) return;
    if (this.isStopped) this.later.push(work);
    else work();
  }

  stop(): void {
    this.isStopped = true;
  }

  goOn(): void {
    this.isStopped = false;
    for (const work of this.later.splice(0)) this.run(work);
  }
}

interface Process {
  life: Life;
  name: string;
  hub: Engine | null;
  broker: SimBroker | null;
  /** When its last commit failed; null where that one worked. */
  commitFailedAt: number | null;
  hasPollFailed: boolean;
}

export interface HubEnvironment {
  context: SimContext;
  /** Shared by all hubs, which run on one machine. */
  disk: MemoryStore;
  /** Processes that ended. Their leases are free. */
  gone: Set<string>;
  repository: SimRepository;
  root: AcceptedRoot;
}

/**
 * One hub with its embedded broker. It may be killed between any two effects, and starts again from
 * the database.
 */
export class HubHost {
  readonly faults = { store: false };
  /** How long a commit takes. */
  commitMs = 3;
  /** The process is killed after this number of effects; null: it is not. */
  diesAfter: number | null = null;
  /** How often it has started. */
  lives = 0;
  private readonly name: string;
  private readonly context: SimContext;
  private readonly disk: MemoryStore;
  private readonly gone: Set<string>;
  private readonly repository: SimRepository;
  private readonly root: AcceptedRoot;
  private process: Process | null = null;

  constructor(name: string, environment: HubEnvironment) {
    this.name = name;
    this.context = environment.context;
    this.disk = environment.disk;
    this.gone = environment.gone;
    this.repository = environment.repository;
    this.root = environment.root;
  }

  get broker(): SimBroker | null {
    return this.process?.broker ?? null;
  }

  get hub(): Engine | null {
    return this.process?.hub ?? null;
  }

  get runs(): boolean {
    return this.process !== null;
  }

  /** Whether sites can connect. */
  get answers(): boolean {
    return this.process !== null && this.process.broker !== null && !this.process.life.isStopped;
  }

  /** What has just refused the hub. */
  failing(): { database: boolean; repository: boolean } {
    const { commitFailedAt = null, hasPollFailed = false } = this.process ?? {};
    const database = commitFailedAt !== null && this.context.queue.now - commitFailedAt < LEASE_MS;
    return { database, repository: hasPollFailed };
  }

  /** Waits for the lease, and leads until another hub takes it. */
  async start(): Promise<void> {
    const { context, disk } = this;
    this.lives += 1;
    const life = new Life();
    const process: Process = {
      life,
      name: `${this.name}-${this.lives}`,
      hub: null,
      broker: null,
      commitFailedAt: null,
      hasPollFailed: false,
    };
    this.process = process;
    const clock = this.clock(process);
    const store = this.store(process);
    while (life.alive) {
      const options = { store, holder: process.name, ms: LEASE_MS, clock: this.slow(clock), log: quiet };
      const lead = await acquireLease(options, new AbortController().signal);
      if (lead === null) return;
      const state = await disk.load();
      const records = new Map(state.records.map(({ site, document }) => [site, this.repository.held(document)]));
      const mayAct = () => disk.holds.epoch() === lead.epoch;
      const broker = new SimBroker(context, { effect: () => this.effect(life), run: (work) => life.run(work), mayAct });
      const counters = new HubCounters(clock);
      const follower = this.repository.follower();
      process.commitFailedAt = null;
      const poll = () => {
        process.hasPollFailed = this.repository.away;
        return follower.poll();
      };
      const hub = new Engine({
        fleet: FLEET,
        store,
        writer: lead,
        state: new EngineState(state, state.roots.length === 0 ? [] : [this.root], records),
        repository: counters.countPolls({ poll }),
        readFiles: () => Promise.reject(new Error("these versions have no files")),
        observe: () => ({
          connected: broker.connections(),
          dependencies: dependencyStates(
            {
              database: { failure: lead.writeFailure(), isLeaseValid: lead.isValid() },
              repository: { failure: counters.pollFailure, result: null, read: counters.mainRead },
              broker: { failure: null, hasMessages: counters.messages.size > 0 },
            },
            clock.now(),
          ),
        }),
        assignKey: keys.assign,
        lifetimeMs: LIFETIME_MS,
        pollMs: 5_000 * context.stretch,
        clock,
        random: () => context.random.between(0, 1),
        journal: noJournal,
        log: { ...quiet, error: (fields, words) => this.complained(fields, words) },
      });
      process.hub = hub;
      process.broker = broker;
      broker.serve(hub);
      context.trace.note(`hub ${process.name} leads`);
      context.checker.hubStarted(state);
      hub.start(lead.fence(broker));
      await lead.lost;
      context.trace.note(`hub ${process.name} was taken over`);
      process.hub = null;
      process.broker = null;
      broker.die();
      await hub.stop();
    }
  }

  /** Like SIGKILL. The process starts again later. */
  crash(backInMs: number): void {
    const { process } = this;
    if (process === null) return;
    this.process = null;
    this.diesAfter = null;
    process.life.alive = false;
    this.gone.add(process.name);
    this.context.trace.note(`hub ${process.name} killed`);
    process.broker?.die();
    this.context.queue.after(backInMs, () => {
      if (this.runs) return;
      this.context.trace.event(`hub ${this.name} start`);
      void this.start();
    });
  }

  /** Like SIGSTOP and SIGCONT. */
  sleep(forMs: number): void {
    const { process } = this;
    if (process === null) return;
    this.context.trace.note(`hub ${process.name} stopped`);
    process.life.stop();
    // The keepalive of the sites gets no answer.
    const { broker } = process;
    if (broker !== null)
      this.context.queue.after(this.context.random.between(20_000, 60_000), () =>
        broker.unheard(process.life.isStopped),
      );
    this.context.queue.after(forMs, () => {
      this.context.trace.event(`hub ${process.name} goes on`);
      this.context.trace.note(`hub ${process.name} goes on`);
      process.life.goOn();
    });
  }

  /** The hub logs unexpected errors and continues. Here they fail the story. */
  private complained(fields: object, words: string): void {
    const stack = "stack" in fields ? String(fields.stack) : null;
    if (stack !== null || words.startsWith("internal: ")) this.context.checker.fail("noFault", stack ?? words, []);
  }

  private clock({ life, name }: Process): Clock {
    const { queue, trace, stretch } = this.context;
    return {
      now: () => queue.now,
      monotonic: () => queue.now,
      after: (ms, work) => {
        let cancelled = false;
        // In stories of weeks, checks every minute would be too slow.
        queue.after(ms === MAX_IDLE_MS && ms * stretch > LONG_REST_MS ? LONG_REST_MS : ms, () => {
          life.run(() => {
            if (cancelled) return;
            trace.event(`hub ${name} timer`);
            work();
          });
        });
        return () => {
          cancelled = true;
        };
      },
    };
  }

  /** The lease uses the time of the machine, which `stretch` does not change. */
  private slow(clock: Clock): Clock {
    const { stretch } = this.context;
    return {
      ...clock,
      monotonic: () => clock.monotonic() / stretch,
      after: (ms, work) => clock.after(ms * stretch, work),
    };
  }

  private store(process: Process): Store {
    const { life, name } = process;
    const { context, disk } = this;
    const watched = (writer: Writer): Writer => ({
      ...writer,
      commit: async (effect, batch) => {
        await this.effect(life);
        await this.took(life);
        process.commitFailedAt = this.faults.store ? context.queue.now : null;
        if (this.faults.store) throw new AppError("storage", "the disk is full");
        await writer.commit(effect, batch);
        const before = context.checker.runs;
        context.trace.note(`store.${effect}`, () => inWordsBatch(batch, before));
        context.checker.committed(effect, batch);
        await this.effect(life);
      },
    });
    return {
      ...disk,
      acquireLease: async (_, ms) => {
        const writer = await disk.acquireLease(name, ms);
        return writer === null ? null : watched(writer);
      },
      listPeople: async () => [...PEOPLE],
    };
  }

  /** A process that is killed during a commit has committed nothing. */
  private took(life: Life): Promise<void> {
    const { queue, random } = this.context;
    return new Promise((resolve) => queue.after(random.delay(this.commitMs), () => life.run(resolve)));
  }

  /** The process may be killed here. */
  private async effect(life: Life): Promise<void> {
    if (this.process?.life === life && this.diesAfter !== null && --this.diesAfter <= 0) {
      this.crash(this.context.random.between(500, 60_000));
    }
    if (!life.alive) await new Promise(() => {});
  }
}

/** All hubs of one database. */
export class Hosts {
  readonly all: readonly HubHost[];

  constructor(all: readonly HubHost[]) {
    this.all = all;
  }

  /** The hub that sites connect to. */
  get leading(): HubHost | undefined {
    return this.all.find(({ answers }) => answers);
  }
}

function inWordsBatch(
  { runs = [], assignments = [], sites = [] }: Batch,
  before: ReadonlyMap<string, ObservedRun>,
): string {
  const moved = runs.map(({ run, sites: rows }) => {
    const was = before.get(run.id);
    const phase = was?.phase.kind === run.phase.kind ? [] : [run.phase.kind];
    const changed = rows.filter(([site, { outcome }]) => was?.sites.get(site)?.outcome !== outcome);
    const words = changed.map(([site, { outcome, code }]) => `${site} ${outcome}${code === null ? "" : ` ${code}`}`);
    const wave = "wave" in run.phase ? [`wave ${run.phase.wave}`] : [];
    return [run.id, ...phase, ...wave, ...words].join(" ");
  });
  const given = assignments.map(({ site, set, assigned }) => {
    const what = Object.values(assigned).map(({ run, digest }) => `${run} ${digest.slice(0, 6)}`);
    return `${site} set ${set.term}.${set.number} ${what.join(" ")}`;
  });
  const heard = sites.map(({ id, report }) => {
    const items = report?.body.items.map(
      ({ bundle, digest, state, healthyFor }) => `${bundle} ${digest.slice(0, 6)} ${state} ${healthyFor}`,
    );
    return `${id} report ${report?.body.number} of ${report?.body.assignment?.join(".")} ${items?.join(" ")}`;
  });
  return [...moved, ...given, ...heard].join("; ");
}
