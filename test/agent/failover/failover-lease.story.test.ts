import { setImmediate as settle } from "node:timers/promises";
import { expect, it } from "vitest";
import { FailoverLease } from "../../../agent/features/failover/failover-lease.ts";
import { type Applied, KubeError } from "../../../agent/kube/kube.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock, Random } from "../../../shared/ports.ts";
import { FakeClock, seeded } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

const STEP_MS = 1_000;
const TIMEOUT_MS = 5_000;

interface Process {
  lease: FailoverLease;
  /** In the order in which processes began to act; 0 before that. */
  term: number;
}

/** A node with a clock of its own, on which the kubelet keeps one agent running. */
class Node {
  isCut = false;
  /** As with SIGSTOP: its clock goes on, and nothing runs. */
  isPaused = false;
  process: Process | null = null;
  private readonly shop: Shop;
  private readonly name: string;
  private readonly clock: Clock;
  private due: (() => void)[] = [];

  constructor(shop: Shop, name: string, speed: number) {
    const { time, random } = shop;
    const offset = random() * 1e9;
    [this.shop, this.name] = [shop, name];
    this.clock = {
      now: () => random() * 2e12,
      monotonic: () => offset + time.monotonic() * speed,
      after: (ms, run) => {
        let isCancelled = false;
        time.after(ms / speed, () => this.due.push(() => isCancelled || run()));
        return () => {
          isCancelled = true;
        };
      },
    };
  }

  step(): void {
    if (this.isPaused) return;
    // After a pause, the agent may act before any timer has run.
    if (this.process !== null && this.process.term > 0 && this.process.lease.isHeld()) this.shop.act(this.process);
    for (const run of this.due.splice(0)) run();
    this.process ??= this.start();
  }

  kill(): void {
    this.process = null;
  }

  async drain(): Promise<void> {
    const { process } = this;
    if (process === null || process.term === 0) return;
    process.term = 0;
    await process.lease.release();
    if (this.process === process) this.kill();
  }

  private start(): Process {
    const { shop } = this;
    const isAlive = (): boolean => this.process === process;
    const clock: Clock = { ...this.clock, after: (ms, run) => this.clock.after(ms, () => isAlive() && run()) };
    const request = <T>(handle: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        clock.after(TIMEOUT_MS, () => reject(new KubeError("unreachable", "timeout", { status: 0, reason: "" })));
        // A request can arrive long after its timeout, and after the end of its process.
        shop.time.after(shop.delay(), () => {
          if (this.isCut) return;
          const answer = (async () => handle())();
          answer.catch(() => {});
          clock.after(shop.delay(), () => this.isCut || resolve(answer));
        });
      });
    const kube = {
      get: () => request(() => shop.lease),
      apply: (object: KubeObject) => request(() => shop.apply(object)),
    };
    const onLost = (): void => void (isAlive() && this.kill());
    const process = {
      lease: new FailoverLease({
        kube,
        clock,
        log: quiet,
        own: `${this.name}/${this.name}`,
        onLost,
        onChange: () => {},
      }),
      term: 0,
    };
    void process.lease.acquire(async () => {}).then(() => (process.term = ++shop.terms));
    return process;
  }
}

/** Three nodes and an API server, in simulated time. */
class Shop {
  readonly time = new FakeClock(0);
  readonly random: Random;
  readonly nodes: Node[];
  lease: KubeObject | null = null;
  isSlow = false;
  terms = 0;
  /** How often an agent acted after its successor had. */
  overlaps = 0;
  lastAct = { term: 0, at: 0 };
  private versions = 0;

  constructor(seed: number, speeds: readonly number[]) {
    this.random = seeded(seed);
    this.nodes = speeds.map((speed, index) => new Node(this, `box${index}`, speed));
  }

  acting(): Node | undefined {
    return this.nodes.find(({ process }) => process?.term === this.terms && this.terms > 0);
  }

  act({ term }: Process): void {
    if (term < this.lastAct.term) this.overlaps += 1;
    else this.lastAct = { term, at: this.time.monotonic() };
  }

  delay(): number {
    return this.isSlow && this.random() < 0.3 ? this.random() ** 3 * 90_000 : 0;
  }

  apply(object: KubeObject): Applied {
    const { lease } = this;
    if (lease !== null && lease.metadata["resourceVersion"] !== object.metadata["resourceVersion"])
      throw new KubeError("conflict", "the object has been modified", { status: 409, reason: "Conflict" });
    this.lease = { ...object, metadata: { ...object.metadata, resourceVersion: String(++this.versions) } };
    return { object: this.lease, created: lease === null, warnings: [] };
  }

  async run(seconds: number, each: () => void = () => {}): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      each();
      this.time.advance(STEP_MS);
      for (const node of this.nodes) node.step();
      await settle();
    }
  }

  /** Most faults hit the node that acts. */
  readonly trouble = (): void => {
    const { random, nodes } = this;
    for (const node of nodes) {
      if (random() < 0.015) node.isCut = false;
      if (random() < 0.015) node.isPaused = false;
    }
    const node = (random() < 0.7 ? this.acting() : undefined) ?? (nodes[Math.floor(random() * nodes.length)] as Node);
    const faults = [
      () => (node.isCut = true),
      () => (node.isPaused = true),
      () => node.kill(),
      () => void (node.isPaused || node.drain()),
      () => (this.isSlow = !this.isSlow),
      () => (this.lease = random() < 0.3 ? null : this.lease),
    ];
    faults[Math.floor(random() * 150)]?.();
  };

  mend(): void {
    this.isSlow = false;
    for (const node of this.nodes) node.isCut = node.isPaused = false;
  }
}

async function play(seed: number, speeds: readonly number[]): Promise<Shop> {
  const shop = new Shop(seed, speeds);
  await shop.run(1_500, shop.trouble);
  shop.mend();
  await shop.run(200);
  return shop;
}

it("never lets two agents act, under cuts, pauses, kills, late requests and clocks 10 % apart", async () => {
  let terms = 0;
  for (let seed = 1; seed <= 60; seed += 1) {
    const shop = await play(seed, [0.95, 1, 1.05]);
    expect({ seed, overlaps: shop.overlaps }).toEqual({ seed, overlaps: 0 });
    expect({ seed, lastAct: shop.lastAct.at }).toEqual({ seed, lastAct: shop.time.monotonic() });
    terms += shop.terms;
  }
  expect(terms).toBeGreaterThan(600);
});

it("the simulation finds two agents where one clock runs at half the speed", async () => {
  let overlaps = 0;
  for (let seed = 1; seed <= 10 && overlaps === 0; seed += 1) overlaps += (await play(seed, [0.5, 1, 1])).overlaps;
  expect(overlaps).toBeGreaterThan(0);
});

async function steadyShop(): Promise<{ shop: Shop; first: Node }> {
  const shop = new Shop(1, [1, 1, 1]);
  await shop.run(600);
  expect(shop.terms).toBe(1);
  return { shop, first: shop.acting() as Node };
}

it("an agent that is cut off pauses within 40 s, and ends when it learns that another one acts", async () => {
  const { shop, first } = await steadyShop();
  const { process } = first;
  first.isCut = true;
  await shop.run(41);
  expect(process?.lease.isHeld()).toBe(false);
  await shop.run(19);
  expect(shop.lastAct.term).toBe(2);
  shop.mend();
  await shop.run(10);
  expect(first.process).not.toBe(process);
  expect(shop.overlaps).toBe(0);
});

it("an agent stays through a long outage of the API server, and acts again within 10 s", async () => {
  const shop = new Shop(1, [1]);
  await shop.run(100);
  for (const node of shop.nodes) node.isCut = true;
  await shop.run(600);
  expect(shop.time.monotonic() - shop.lastAct.at).toBeGreaterThanOrEqual(560_000);
  shop.mend();
  await shop.run(10);
  expect(shop.lastAct).toEqual({ term: 1, at: shop.time.monotonic() });
});

it.each<[string, (node: Node) => unknown]>([
  ["a drain", (node) => node.drain()],
  ["a crash", (node) => node.kill()],
])("after %s, the next agent does not wait for the Lease to expire", async (_title, end) => {
  const { shop, first } = await steadyShop();
  void end(first);
  await shop.run(15);
  expect(shop.lastAct.term).toBe(2);
});

it("an agent goes on through 15 s without the API server, and after the Lease was deleted", async () => {
  const { shop, first } = await steadyShop();
  first.isCut = true;
  await shop.run(15);
  shop.mend();
  await shop.run(100);
  shop.lease = null;
  await shop.run(100);
  expect(shop.lastAct).toEqual({ term: 1, at: shop.time.monotonic() });
});
