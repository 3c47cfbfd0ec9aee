import {
  CANARY,
  LAST,
  type RolloutFile,
  type RunVerb,
  type Shown,
  type Signed,
  SUSPENDED_MS,
  WINDOW,
} from "./oracle/facts.ts";
import { isAllowed, statusLine } from "./oracle/texts.ts";
import type { People } from "./people.ts";
import { REGION_ACTIONS } from "./region-actions.ts";
import { type Scene, SPARE, sitesReturn } from "./scenes.ts";

export interface Action {
  /** Left out: always. */
  isPossible?(people: People, shown: Shown): boolean;
  /** Long sequences with this action are played only by seed. */
  isRare?: true;
  /** It belongs to a feature, and is played only in pairs of features and by seed. */
  isOfFeature?: true;
  play(people: People): Promise<void>;
}

/** One site of each kind that may still lack the version. */
const CLOSING = ["frail", "offline", LAST];

const hasFile = (people: People): boolean => people.history().at(-1) !== null;
const isFleetPaused = (people: People): boolean =>
  people.world.deeds.findLast(({ did }) => did.startsWith("fleet "))?.did === "fleet pause";
const hasBase = ({ world }: People): boolean => world.bundles.includes("base");
const hasRollout = (name: string) => (people: People) => people.history(name).length > 0;
const hasCrashed = ({ world }: People): boolean =>
  [...world.sites.values()].some(({ pos }) => pos.history.some(({ nature }) => nature !== "good"));
const brokenSites = ({ world }: People) => [...world.sites.values()].filter(({ pos }) => pos.isBroken());
const sentBack = ({ world }: People): Set<string> =>
  new Set(world.deeds.flatMap((deed) => (deed.did === "site revert" ? deed.site : [])));

function verb(name: RunVerb, rollout = "pos"): Action {
  return {
    isPossible: (_, shown) => isAllowed(shown, rollout, name),
    play: (people) => people.rollout(name, rollout),
  };
}

function commit(play: Action["play"], isPossible: (people: People) => boolean = () => true): Action {
  return { isPossible: (people) => hasFile(people) && isPossible(people), play };
}

function rare(action: Action): Action {
  return { ...action, isRare: true };
}

function feature(play: Action["play"], isPossible: Action["isPossible"] = () => true): Action {
  return { isRare: true, isOfFeature: true, isPossible, play };
}

/** The next commits of the file have this change. */
function setting(change: Partial<RolloutFile>): Action {
  return feature(async (people) => people.amend(change));
}

/** The next version of `pos` is signed with this. */
function signing(signed: (people: People) => Signed, isPossible?: Action["isPossible"]): Action {
  return feature(async (people) => void Object.assign(people.nextSigned, signed(people)), isPossible);
}

function gitRevert(rollout: string): Action["play"] {
  return (people) => people.push({ [rollout]: people.history(rollout).at(-2) ?? null });
}

function suspend(site: string): Action {
  return rare({
    play: ({ world }) => {
      world.site(site).agent.suspend("pos", SUSPENDED_MS);
      world.note({ did: "site suspend", site });
      return world.pass(4_000);
    },
  });
}

/** What the site runs was healthy, and keeps crashing from now on. */
function breakDown(site: string): Action["play"] {
  return ({ world }) => {
    world.site(site).agent.changeHealth("pos", "breakDown");
    return world.pass(4_000);
  };
}

const TABLE = {
  release: commit((people) => people.release()),
  "release bad": commit((people) => people.release({}, ["frail"])),
  "git revert": commit(gitRevert("pos")),
  comment: commit((people) => people.edit({ comment: `${people.history().length}` })),
  values: commit((people) => people.edit({ replicas: people.file().replicas + 1 })),
  "delete file": commit((people) => people.push({ pos: null })),
  "restore file": { isPossible: (people) => !hasFile(people), play: (people) => people.edit({}) },
  pause: verb("pause"),
  resume: verb("resume"),
  revert: { play: (people) => people.rollout("revert") },
  abort: verb("abort"),
  start: verb("start"),
  retry: {
    ...verb("retry"),
    isPossible: (people, shown) =>
      (hasCrashed(people) || people.file().prepares === true) && verb("retry").isPossible?.(people, shown) === true,
  },
  "fleet pause": { isPossible: (people) => !isFleetPaused(people), play: (people) => people.fleet("pause") },
  "fleet resume": {
    isPossible: (_, { fleet }) => /The fleet is (paused|frozen)|restore|lost decisions/.test(fleet),
    play: (people) => people.fleet("resume"),
  },
  "site retry": { isPossible: hasCrashed, play: (people) => people.site("retry", "frail") },
  /** With a new record. */
  "site redeploy": {
    play: async (people) => {
      await people.newRecords([CANARY.site]);
      await people.site("redeploy", CANARY.site);
    },
  },
  repair: {
    isPossible: (people) =>
      (hasCrashed(people) && people.world.crashes.size > 0) ||
      people.world.obstacles.size > 0 ||
      brokenSites(people).length > 0,
    play: async (people) => {
      const { world } = people;
      for (const { agent } of brokenSites(people)) agent.changeHealth("pos", "repair");
      world.crashes.clear();
      world.obstacles.clear();
      world.note({ did: "repair", site: "frail" });
    },
  },
  /** Long enough for a soak, or for `slow`. */
  wait: { play: ({ world }) => world.pass(41_000) },
  "sites return": { isPossible: ({ world }) => !world.sites.has("late"), play: sitesReturn },
  "name v1": rare(
    commit(
      (people) => people.edit({ version: "v1" }),
      (people) => people.file().version !== "v1",
    ),
  ),
  "name v2": rare(
    commit(
      (people) => people.edit({ version: "v2" }),
      (people) => people.file().version !== "v2",
    ),
  ),
  "name v3": feature(
    (people) => people.edit({ version: "v3" }),
    (people) => people.world.signed.has("v3") && people.file().version !== "v3",
  ),
  "longer soak": rare(commit((people) => people.edit({ soakMs: (people.file().soakMs ?? 0) + 1_000 }))),
  "new record": rare({ play: (people) => people.newRecords(["frail"]) }),
  "minSample 9": rare(commit((people) => people.edit({ minSample: 9 }))),
  "release bad for slow": rare(commit((people) => people.release({}, ["slow"]))),
  "redeploy slow": rare({ play: (people) => people.site("redeploy", "slow") }),
  "revert canary": rare({ play: (people) => people.site("revert", CANARY.site) }),
  "revert slow": rare({ play: (people) => people.site("revert", "slow") }),
  "retry sent back": rare({
    isPossible: (people) => sentBack(people).size > 0,
    play: async (people) => {
      for (const site of sentBack(people)) await people.site("retry", site);
    },
  }),
  "suspend canary": suspend(CANARY.site),
  "suspend slow": suspend("slow"),
  /** The new Pods need longer than a soak. */
  "restart canary": rare({
    play: ({ world }) => {
      world.site(CANARY.site).agent.restartPods("pos", 40_000);
      return world.pass(4_000);
    },
  }),
  "canary breaks": rare({ play: breakDown(CANARY.site) }),
  "frail breaks": feature(breakDown("frail")),
  /** To a site where the version of the file crashes. */
  widen: rare(
    commit(
      (people) => {
        people.world.join(SPARE);
        people.world.crashes.add(`${SPARE} ${people.file().version}`);
        return people.edit({ sites: [...people.file().sites, SPARE] });
      },
      ({ world }) => !world.sites.has(SPARE),
    ),
  ),
  /** A new version for staging, and for `pos` with `after`. */
  stage: rare(
    commit(
      async (people) => {
        people.world.join(SPARE);
        const staging = { bundle: "pos", version: "v2", replicas: 0, sites: [SPARE] };
        await people.push({ staging });
        const version = people.world.publish();
        await people.push({ staging: { ...staging, version }, pos: { ...people.file(), version, after: "staging" } });
      },
      ({ world }) => !world.sites.has(SPARE),
    ),
  ),
  "revert staging": rare(verb("revert", "staging")),
  "git revert staging": rare({ isPossible: hasRollout("staging"), play: gitRevert("staging") }),
  "release with floor": rare(commit((people) => people.release({ floor: people.world.nextVersion() }))),
  "release with floor v2": rare(commit((people) => people.release({ floor: "v2" }))),
  "release bad with noReturn": rare(commit((people) => people.release({ noReturn: true }, ["frail"]))),
  "release with scope": rare(commit((people) => people.release({ notFor: "frail" }))),
  "release with delay": rare(commit((people) => people.release({ laterAt: ["frail", "offline"] }))),
  "release with requires": rare(commit((people) => people.release({ requires: "v9.0.0" }))),
  "disks are lost": rare({
    play: ({ world }) => {
      for (const site of [CANARY.site, LAST]) {
        world.site(site).agent.loseDisk(1_000);
        world.note({ did: "lose disk", site });
      }
      return world.pass(10_000);
    },
  }),
  "hub restarts": rare({
    play: ({ world }) => {
      world.host.crash(1_000);
      return world.pass(10_000);
    },
  }),
  "with windows": setting({ hasWindow: true }),
  "with one at a time": setting({ pace: { concurrent: 1 } }),
  "with two a minute": setting({ pace: { perMinute: 2 } }),
  "with prepare": setting({ prepares: true }),
  "with approval": setting({ needsApproval: true }),
  "with a delay": signing(() => ({ laterAt: ["frail", "offline"] })),
  "with noReturn": signing(() => ({ noReturn: true })),
  /** As `floor: previous`, the default of a bundle. */
  "with a floor": signing((people) => ({ floor: people.file().version })),
  "requiring this base": signing((people) => ({ requires: people.file("base").version }), hasBase),
  "requiring the next base": signing(({ world }) => ({ requires: world.nextVersion("base") }), hasBase),
  "crashing at frail": feature(async ({ world }) => void world.crashes.add(`frail ${world.nextVersion()}`)),
  "blocked at frail": feature(async ({ world }) => {
    const version = world.nextVersion();
    world.obstacles.add(`frail ${version}`);
    world.note({ did: "block", version });
  }),
  /** The next release goes to staging first. */
  "with staging": feature(
    async (people) => {
      people.world.join(SPARE);
      await people.push({ staging: { bundle: "pos", version: people.file().version, replicas: 0, sites: [SPARE] } });
      people.amend({ after: "staging" });
    },
    ({ world }) => !world.sites.has(SPARE),
  ),
  "pause staging": feature((people) => people.rollout("pause", "staging"), verb("pause", "staging").isPossible),
  "release base": feature((people) => people.releaseBase(), hasBase),
  "revert base": feature((people) => people.rollout("revert", "base"), hasBase),
  "git revert base": feature(gitRevert("base"), (people) => people.history("base").length > 1),
  /** A second rollout of `pos`, for two sites of the first. */
  "release north": feature((people) => {
    const file = { bundle: "pos", version: people.world.publish(), replicas: 0, sites: ["slow", "offline"] };
    return people.push({ north: file });
  }),
  "revert north": feature((people) => people.rollout("revert", "north"), hasRollout("north")),
  approve: feature(
    (people) => people.rollout("approve"),
    (_, shown) => /approv/.test(statusLine(shown, "pos")),
  ),
  "pause again": feature((people) => people.rollout("pause")),
  "team resumes": feature((people) => people.rollout("resume", "pos", { isLimited: true })),
  "team reverts": feature((people) => people.rollout("revert", "pos", { isLimited: true })),
  "long freeze": feature((people) => people.freeze(0, 14 * 86_400_000)),
  /** It begins in a moment, and ends by itself. */
  "short freeze": feature((people) => people.freeze(6_000, 120_000)),
  "window closes": feature(
    ({ world }) => world.pass(Math.max(0, WINDOW.forMs - (world.now % WINDOW.everyMs)) + 2_000),
    (people) => people.file().hasWindow === true,
  ),
  /** New labels take sites out of the selector. */
  "sites close": feature((people) => people.newRecords(CLOSING, { isClosed: true })),
  "sites open": feature((people) => people.newRecords(CLOSING, { isClosed: false })),
  "secret set": feature((people) => people.setSecret(false)),
  "secret set with no return": feature((people) => people.setSecret(true)),
  "start records": feature((people) => people.startRecords(), verb("start").isPossible),
  "hold frail": feature((people) => people.site("hold", "frail")),
  "release holds": feature(
    (people) => people.releaseHolds(),
    (people) => people.mayHaveHolds(),
  ),
  /** Its agent is away for 20 s. */
  "slow loses its disk": feature(({ world }) => {
    world.site("slow").agent.loseDisk(20_000);
    world.note({ did: "lose disk", site: "slow" });
    return world.pass(4_000);
  }),
  backup: feature(async ({ world }) => world.backUp()),
  restore: feature((people) => people.loseHub("restore")),
  "new hub": feature((people) => people.loseHub("new hub")),
  /** The same request by the same person for the same reason. */
  again: feature(
    (people) => people.repeat(),
    (people) => people.canRepeat(),
  ),
} satisfies Record<string, Action>;

export type ActionName = keyof typeof TABLE | keyof typeof REGION_ACTIONS;
export const ACTIONS: Readonly<Record<ActionName, Action>> = { ...TABLE, ...REGION_ACTIONS };

/** The actions of the scene `regions`, and how often a random sequence chooses each of them. */
export const WEIGHTS_IN_REGIONS: Readonly<Partial<Record<ActionName, number>>> = {
  ...Object.fromEntries(Object.entries(REGION_ACTIONS).map(([name, { weight }]) => [name, weight])),
  "fleet pause": 4,
  "fleet resume": 10,
  "secret set": 5,
  "secret set with no return": 1,
  "retry sent back": 2,
  "release holds": 4,
  "hub restarts": 3,
};

export function actionsOf(scene: Scene): ActionName[] {
  return Object.keys(scene === "regions" ? WEIGHTS_IN_REGIONS : TABLE) as ActionName[];
}
