import { pauseAndRevert } from "./people/operators.ts";
import { GOOD_NETWORK } from "./sim-context.ts";
import { MINUTE, type StoryContext } from "./story-context.ts";

/** What can go wrong. */
export const FAULTS = [
  "hub-killed",
  "hub-stopped",
  "hub-second",
  "hub-slow",
  "hub-disk-full",
  "hub-restored",
  "broker-faulty",
  "network-bad",
  "site-dark",
  "sites-apart",
  "sources-away",
  "site-killed",
  "disk-lost",
  "clock-wrong",
  "site-lies",
  "repository-away",
  "site-joins",
  "site-retires",
  "record-changes",
  "site-held",
  "site-drifts",
  "cycles-fail",
] as const;
export type Fault = (typeof FAULTS)[number];

const DAY = 86_400_000;

/** By fault: its mean interval in minutes, and what it does. */
export function faultsOf(story: StoryContext): Record<Fault, readonly [number, () => void]> {
  const { context, hosts, backups, repository, sites, addSite } = story;
  const { random, queue, network, checker, stretch } = context;
  const awhile = (least: number, most: number, after: () => void) => queue.after(random.between(least, most), after);
  const long = (least: number, most: number, after: () => void) => awhile(least * stretch, most * stretch, after);
  return {
    "hub-killed": [
      6,
      () => {
        for (const host of hosts.all) host.diesAfter = random.integer(1, 40);
      },
    ],
    "hub-stopped": [9, () => hosts.leading?.sleep(stretch * random.between(1_000, 2 * MINUTE))],
    "hub-second": [8, () => void hosts.all.find(({ runs }) => !runs)?.start()],
    "hub-slow": [
      8,
      () => {
        const commitMs = random.pick([50, 500, 3_000]);
        for (const host of hosts.all) host.commitMs = commitMs;
        awhile(5_000, 3 * MINUTE, () => {
          for (const host of hosts.all) host.commitMs = 3;
        });
      },
    ],
    "hub-disk-full": [
      10,
      () => {
        for (const { faults } of hosts.all) faults.store = true;
        awhile(1_000, 2 * MINUTE, () => {
          for (const { faults } of hosts.all) faults.store = false;
        });
      },
    ],
    // Half of the times a backup is made, and else one is restored.
    "hub-restored": [
      4,
      () => {
        if (!backups.some || random.chance(0.5)) {
          backups.take();
          if (random.chance(0.5)) awhile(1_000, MINUTE, () => pauseAndRevert(story));
          return;
        }
        backups.putBack();
        // Sites and Git come back in any order.
        repository.slowMs = random.pick([0, 10_000, 2 * MINUTE]);
        awhile(MINUTE, 4 * MINUTE, () => {
          repository.slowMs = 0;
        });
      },
    ],
    "broker-faulty": [
      10,
      () => {
        const broker = hosts.leading?.broker;
        if (broker === undefined || broker === null) return;
        broker.faulty = true;
        awhile(1_000, 2 * MINUTE, () => {
          broker.faulty = false;
        });
      },
    ],
    "network-bad": [
      4,
      () => {
        Object.assign(network, {
          latency: random.pick([5, 200, 3_000]),
          loss: random.pick([0, 0.02, 0.2]),
          twice: random.pick([0, 0.05, 0.3]),
          cut: random.pick([0, 0.01, 0.05]),
        });
        long(10_000, 5 * MINUTE, () => Object.assign(network, GOOD_NETWORK));
      },
    ],
    "site-dark": [
      3,
      () => {
        const site = random.pick(sites);
        site.darken(true);
        long(5_000, random.pick([1, 20, 200]) * MINUTE, () => site.darken(false));
      },
    ],
    "sites-apart": [
      9,
      () => {
        const some = sites.filter(() => random.chance(0.4));
        for (const site of some) site.darken(true);
        long(20_000, 10 * MINUTE, () => {
          for (const site of some) site.darken(false);
        });
      },
    ],
    // The site has no Git server and no mirror. Its connection to the hub is not affected.
    "sources-away": [
      6,
      () => {
        const site = random.pick(sites);
        site.cutOff(true);
        long(5_000, random.pick([1, 40]) * MINUTE, () => site.cutOff(false));
      },
    ],
    "site-killed": [2, () => random.pick(sites).crash(stretch * random.between(1_000, 2 * MINUTE))],
    "disk-lost": [7, () => random.pick(sites).loseDisk(stretch * random.between(1_000, 2 * MINUTE))],
    "clock-wrong": [
      8,
      () => {
        const { clock } = random.pick(sites);
        clock.offset = random.integer(-40 * DAY, 40 * DAY);
        clock.synced = false;
        long(MINUTE, 20 * MINUTE, () => {
          clock.offset = 0;
          clock.synced = true;
        });
      },
    ],
    "site-lies": [
      9,
      () => {
        const site = random.pick(sites);
        site.lies = !site.lies;
      },
    ],
    "repository-away": [
      9,
      () => {
        repository.away = true;
        awhile(5_000, 5 * MINUTE, () => {
          repository.away = false;
        });
      },
    ],
    "site-joins": [10, () => void addSite()],
    "site-retires": [
      15,
      () => {
        const site = random.pick(sites);
        const record = repository.record(site.id);
        repository.sign({ ...record, number: record.number + 1, retired: true });
        checker.barred.add(site.id);
        awhile(1_000, MINUTE, () => site.learn(repository.record(site.id)));
      },
    ],
    "site-held": [
      5,
      () => {
        const { hold } = random.pick(sites);
        const by = random.pick(["file", "command", "lease"] as const);
        hold.ask(by, by === "command" ? random.between(MINUTE, 10 * MINUTE) : null);
        awhile(5_000, 15 * MINUTE, () => hold.takeBack(by));
      },
    ],
    "site-drifts": [4, () => random.pick(sites).drifts(random.integer(1, stretch === 1 ? 3 : 600))],
    "cycles-fail": [
      9,
      () => {
        const site = random.pick(sites);
        site.failCycles(true);
        long(5_000, 3 * MINUTE, () => site.failCycles(false));
      },
    ],
    "record-changes": [
      8,
      () => {
        const site = random.pick(sites);
        const record = repository.record(site.id);
        const labels = { ...record.labels, role: random.pick(["store", "office"]) };
        repository.sign({ ...record, number: record.number + 1, labels });
        const { laterLabels } = story.context.checker;
        laterLabels.set(site.id, [...(laterLabels.get(site.id) ?? []), labels]);
        long(1_000, 3 * MINUTE, () => site.learn(repository.record(site.id)));
      },
    ],
  };
}

/**
 * Sites lose their sources, and later the hub. The sources return first, after the last set has
 * expired in a story of weeks. Independent faults hardly ever come in this order.
 */
export function strandSites({ context: { queue, random, stretch }, sites }: StoryContext): void {
  for (const site of sites.filter(() => random.chance(0.5))) {
    site.cutOff(true);
    queue.after(10_000 * stretch, () => site.darken(true));
    queue.after(8 * MINUTE * stretch, () => site.cutOff(false));
    queue.after(9 * MINUTE * stretch, () => site.darken(false));
  }
}

/** Ends all faults. Sites and hubs come back. */
export function endFaults({ context, hosts, repository, sites }: StoryContext): void {
  Object.assign(context.network, GOOD_NETWORK);
  for (const host of hosts.all) {
    host.commitMs = 3;
    host.faults.store = false;
    host.diesAfter = null;
    if (host.broker !== null) host.broker.faulty = false;
  }
  repository.away = false;
  repository.slowMs = 0;
  for (const site of sites) {
    site.darken(false);
    site.cutOff(false);
    site.failCycles(false);
    site.clock.offset = 0;
    site.clock.synced = true;
    site.hold.takeBack(null);
    site.learn(repository.record(site.id));
  }
}
