/**
 * Plays a drawn world against the hub's real engine and alerts. After twelve days, a good version,
 * a bad one and its fix are released. The person on call acts half an hour after an alert.
 */
import type { RunSnapshot } from "../../../hub/views/snapshot.ts";
import { isVerbAllowed } from "../../../shared/run-verbs.ts";
import type { WorldSite } from "../releases/world.ts";
import { BUNDLES, drawFault, drawWorld } from "../releases/worlds.ts";
import { LabShops } from "./lab-shops.ts";
import type { Limits } from "./oracle.ts";
import { Pager } from "./pager.ts";
import { BAD_VERSION, namesRevert, ReleaseOracle } from "./release-oracle.ts";
import { DAY, type Fleet, type Shop, type Trouble } from "./shops.ts";
import { bundleName, DAYS, incidentsAt, minuteOf, shopsOf, timeOf, troubleOf } from "./world-shops.ts";

const VERSIONS = ["1.1.0", BAD_VERSION, "1.3.0"];
const RELEASE_EVERY = 4 * DAY;
/** To save time, the hub looks each minute only while an incident begins. */
const STEP = 5;
const ANSWER_AFTER = 30;
const RULES = {
  waves: [
    { name: "lab", sites: { ring: "lab" }, soak: "4h" },
    { name: "canary", take: 6, spread: ["region"], soak: "1d", success: "80%" },
    { name: "early", upTo: "50%", soak: "4h", success: "90%" },
    { name: "rest", success: "90%" },
  ],
  failure: { over: "2%", minSample: 5 },
};

export async function playReleases(seed: number, size: number, limits: Limits): Promise<ReleaseOracle> {
  const world = drawWorld(seed, size);
  const fault = drawFault(seed, world);
  const shops = shopsOf(world);
  const fleet: Fleet = { shops, ...incidentsAt(shops) };
  const [pager, oracle, lab] = [new Pager(limits), new ReleaseOracle(fleet, limits, fault.about), await openLab(shops)];
  const [start, withBadVersion] = [lab.clock.now(), new Set<Shop>()];
  let answerAt = Infinity;

  for (let minute = 0; minute < DAYS * DAY; minute += 1) {
    if (minute % STEP !== 0 && !fleet.backends.some(({ from }) => minute >= from && minute < from + 25)) continue;
    lab.clock.advance(start + minute * 60_000 - lab.clock.now());
    const version = VERSIONS[(minute - minuteOf(world.releaseAt)) / RELEASE_EVERY];
    if (version !== undefined) release(lab, version);
    for (const [index, shop] of shops.entries()) {
      const hasBadVersion = lab.site(shop.id).version("pos") === BAD_VERSION;
      if (hasBadVersion !== withBadVersion.has(shop)) {
        if (!withBadVersion.delete(shop)) withBadVersion.add(shop);
        const episodes = hasBadVersion ? fault.episodes(world.sites[index] as WorldSite, timeOf(minute)) : [];
        const added = episodes.map((each): Trouble => ({ ...troubleOf(fault.kind, each), isOfVersion: true }));
        shop.troubles = [...withoutVersion(shop.troubles, minute), ...added];
        Object.assign(fleet, incidentsAt(shops));
      }
      const troubles = shop.troubles.filter(({ from, until }) => from <= minute && minute < until);
      if (await lab.suffer(shop.id, troubles)) oracle.notice(index, troubles, minute);
    }
    if (minute >= answerAt) [answerAt] = [Infinity, await answer(lab)];
    await lab.exchange();

    const { sent, open } = pager.look(lab.hub.read());
    const { run, heldBy } = lastRun(lab);
    const updated = shops.filter(({ id }) => lab.site(id).version("pos") === run.target.version).map(({ id }) => id);
    const suspected = heldBy.flatMap(({ kind, sites }) =>
      kind === "suspect" ? sites.first.map(({ site }) => site) : [],
    );
    for (const alert of sent) oracle.receiveDuring({ version: run.target.version, updated, suspected }, alert, minute);
    if (sent.some((alert) => alert.endedAt === null && namesRevert(alert)))
      answerAt = Math.min(answerAt, minute + ANSWER_AFTER);
    oracle.check(open, minute);
  }
  await lab.end();
  oracle.checkBounds();
  return oracle;
}

/** All sites run the first version of each bundle. */
async function openLab(shops: readonly Shop[]): Promise<LabShops> {
  const lab = new LabShops();
  for (const { id, labels } of shops) lab.addSite(id, { ...labels });
  for (const name of BUNDLES.map(bundleName))
    lab.repository.commit(`bundles/${name}`, lab.bundleFiles(1, { name }), "1.0.0");
  deploy(lab, {});
  await lab.start();
  for (const id of lab.sites.keys()) await lab.suffer(id, []);
  await lab.pass(20);
  return lab;
}

function release(lab: LabShops, version: string): void {
  lab.publish(VERSIONS.indexOf(version) + 2);
  deploy(lab, { version, ...RULES });
}

function deploy(lab: LabShops, ofPos: object): void {
  const files = BUNDLES.map(bundleName).map((bundle) => [
    `rollouts/${bundle}.yaml`,
    JSON.stringify({
      kind: "Rollout/v1",
      bundle,
      version: "1.0.0",
      sites: {},
      waves: [],
      ...(bundle === "pos" && ofPos),
    }),
  ]);
  lab.repository.commit("main", Object.fromEntries(files), "deploy");
}

function lastRun(lab: LabShops): RunSnapshot {
  return lab.hub.read().runs.findLast(({ run }) => run.rollout === "pos") as RunSnapshot;
}

/** The person knows which version is bad, and resumes any other one if it is paused. */
async function answer(lab: LabShops): Promise<void> {
  const { id, target, phase } = lastRun(lab).run;
  const verb = target.version === BAD_VERSION ? "revert" : "resume";
  if (verb === "revert" ? isVerbAllowed(verb, phase.kind) : phase.kind === "paused")
    await lab.hub.act({ run: id, verb, who: "ada", reason: "the alert says so" });
}

/** The trouble that the bad version has caused ends when a shop leaves that version. */
function withoutVersion(troubles: readonly Trouble[], now: number): Trouble[] {
  return troubles.flatMap((trouble) => {
    if (!trouble.isOfVersion) return trouble;
    return trouble.from < now ? { ...trouble, until: Math.min(trouble.until, now) } : [];
  });
}
