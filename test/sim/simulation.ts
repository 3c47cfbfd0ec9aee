import { setImmediate } from "node:timers/promises";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../shared/crypto/ssh-private-key.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import type { VerifiedSiteRecord } from "../../shared/verify/site-record.ts";
import { inMemoryAgentStore } from "../support/agent-store.ts";
import { line, NOW, signedRoot, siteDocument, trustedRoot } from "../support/fleet.ts";
import { CalmStory } from "./calm-story.ts";
import { checkFinalState } from "./checks/final-state.ts";
import { checkFreshProof } from "./checks/fresh-proof.ts";
import { compareWithFullStep } from "./checks/incremental-step.ts";
import { InvariantChecker } from "./checks/invariant-checker.ts";
import { Violation } from "./checks/invariants.ts";
import { SITE_ZONES } from "./checks/windows.ts";
import { EventQueue, promisesSettled } from "./event-queue.ts";
import { Backups } from "./hub/backups.ts";
import { Hosts, HubHost } from "./hub/hub-host.ts";
import { memoryStore } from "./hub/memory-store.ts";
import { SimRepository } from "./hub/sim-repository.ts";
import { Random } from "./random.ts";
import { replace } from "./replace-functions.ts";
import { FLEET, GOOD_NETWORK, type SimContext } from "./sim-context.ts";
import { SimCluster } from "./site/sim-cluster.ts";
import { SimSite } from "./site/sim-site.ts";
import { Story } from "./story.ts";
import type { StoryContext } from "./story-context.ts";
import { Trace } from "./trace.ts";
import { behaviourOf, type Version } from "./versions.ts";

export interface SimulationOptions {
  seed: number;
  /** Left out: random. */
  sites?: number | undefined;
  /** Left out: random. */
  weeks?: boolean | undefined;
  /** Plays a `CalmStory`. */
  calm?: boolean;
  /** Faults that do not happen. */
  without?: ReadonlySet<string>;
  /** Faults and requests that happen more often. */
  often?: readonly string[] | undefined;
  /** Settings that all rollout files have. */
  rollout?: Readonly<Record<string, unknown>> | undefined;
  traced?: boolean;
}

export interface Outcome {
  violation: Violation | null;
  events: number;
  /** The same for two simulations that did the same. */
  digest: string;
  sites: number;
  lines: Trace["lines"];
}

const ROOT = signedRoot();
const HELD_ROOT = { root: trustedRoot(), document: ROOT };
/** More events than one millisecond can have: something repeats without end. */
const STANDSTILL = 20_000;
/**
 * After this number of events, the simulation looks for unhandled rejections. Each look costs a
 * turn of the event loop.
 */
const TURNS = 64;
const LOOK_EVERY_MS = 30_000;
const WEEKS = 2_000;
const siteKeys: PrivateKey[] = [];

/** Plays one story to its end, or to the first violation. */
export async function simulate(options: SimulationOptions): Promise<Outcome> {
  const { seed, calm = false, traced = false, without = new Set(), often = [], rollout = {} } = options;
  const isExact = calm && seed % 2 === 0;
  const random = new Random(seed);
  const queue = new EventQueue(NOW);
  const trace = new Trace(() => queue.now - NOW, traced);
  const now = () => queue.now;
  const isLongByChance = random.chance(0.1);
  const stretch = !calm && (options.weeks ?? isLongByChance) ? WEEKS : 1;
  const gone = new Set<string>();
  const machine = {
    boot: "boot-1",
    self: "hub",
    now: () => queue.now / stretch,
    isGone: (name: string) => gone.has(name),
  };
  const disk = memoryStore({ machine, copy: (value) => value });
  const checker = new InvariantChecker(now, (site, number) => {
    const stored = disk.holds.event(site, number);
    if (stored === undefined) return undefined;
    // The hub adds who asked for an update. Everything else must be as the site has sent it.
    const { origin: _, ...sent } = stored;
    return sent;
  });
  const context: SimContext = {
    queue,
    random,
    trace,
    checker,
    network: { ...GOOD_NETWORK },
    stretch,
    isInstant: isExact,
  };
  const repository = new SimRepository(HELD_ROOT, queue);
  const environment = { context, disk, gone, repository, root: HELD_ROOT };
  const hosts = new Hosts([new HubHost("one", environment), new HubHost("two", environment)]);
  const backups = new Backups(context, hosts, disk);
  const versions = new Map<string, Version>();
  const sites: SimSite[] = [];
  const addSite = () => {
    const site = makeSite(context, sites.length, { repository, hosts, versions });
    sites.push(site);
    return site;
  };
  const count = options.sites ?? random.integer(3, stretch === 1 ? 24 : 8);
  for (let index = 0; index < count; index += 1) addSite();
  const settings = { without, often, rollout, requestCount: 0 };
  const parts = { context, hosts, backups, repository, versions, sites, addSite, ...settings };
  const story = calm ? new CalmStory(parts, isExact) : new Story(parts);
  let faults: unknown = null;
  const onFault = (error: unknown) => {
    faults ??= error;
  };
  process.on("unhandledRejection", onFault);
  const differs = (words: string, run: string) => checker.fail("whole", words, [run]);
  const unchecked = replace("hub/rollout/step.ts step", compareWithFullStep(differs));
  try {
    void hosts.all[0]?.start();
    story.begin();
    const look = (): void => {
      checkFreshProof(checker, hosts.leading, sites);
      queue.after(LOOK_EVERY_MS * stretch, look);
    };
    look();
    let before = queue.now;
    let standing = 0;
    let turns = 0;
    for (;;) {
      const run = queue.next(story.end);
      if (run === null) break;
      standing = queue.now === before ? standing + 1 : 0;
      before = queue.now;
      if (standing > STANDSTILL) throw new Error(`at one moment more than ${STANDSTILL} things happen`);
      run();
      await promisesSettled();
      if ((turns += 1) % TURNS === 0) await setImmediate();
      if (checker.violation !== null) break;
      if (faults !== null) throw faults;
    }
    await setImmediate();
    if (faults !== null) throw faults;
    if (checker.violation === null && !calm) checkFinalState({ context, disk, hosts, sites });
  } catch (error) {
    const words = error instanceof Error ? (error.stack ?? error.message) : String(error);
    checker.violation ??= new Violation("noFault", words, []);
  } finally {
    process.off("unhandledRejection", onFault);
    unchecked();
  }
  const { events, digest, lines } = trace;
  return { violation: checker.violation, events, digest, sites: sites.length, lines };
}

function makeSite(
  context: SimContext,
  index: number,
  { repository, hosts, versions }: Pick<StoryContext, "repository" | "hosts" | "versions">,
): SimSite {
  const { random } = context;
  const id = `s-${index}`;
  siteKeys[index] ??= ed25519FromSeed(Buffer.from(sha256Hex(Buffer.from(id)), "hex"));
  const key = siteKeys[index] as PrivateKey;
  const zone = random.pick(SITE_ZONES);
  context.checker.zones.set(id, zone);
  const labels = {
    role: random.chance(0.85) ? "store" : "office",
    region: random.pick(["north", "south"]),
    zone: zone.replace("/", "."),
    ...(random.chance(0.15) && { ring: "lab" }),
  };
  const record = siteDocument({ fleet: FLEET, id, labels, bundles: ["pos", "web"], reportKeys: [line(key)] });
  repository.sign(record);
  const clusters = new Map<string, SimCluster>();
  const slowness = context.isInstant ? 0 : random.chance(0.1) ? 20 : 1;
  const clusterOf = (bundle: string) => {
    const cluster =
      clusters.get(bundle) ?? new SimCluster(random, (version, values) => behaviourOf(version, id, values));
    Object.assign(cluster.slowness, { apply: slowness, start: slowness });
    clusters.set(bundle, cluster);
    return cluster;
  };
  return new SimSite(context, {
    id,
    key,
    root: HELD_ROOT.root,
    record: record as VerifiedSiteRecord,
    versions,
    emptyDisk: inMemoryAgentStore,
    clusterOf,
    broker: () => hosts.leading?.broker ?? null,
  });
}
