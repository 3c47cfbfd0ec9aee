import { CANARY, type RunVerb, type Shown, SUSPENDED_MS } from "./oracle/facts.ts";
import type { People } from "./people.ts";
import { SPARE, sitesReturn } from "./scenes.ts";

export interface Action {
  /** Left out: always. */
  isPossible?(people: People, shown: Shown): boolean;
  /** Long sequences with this action are played only by seed. */
  isRare?: true;
  play(people: People): Promise<void>;
}

const hasFile = (people: People): boolean => people.history().at(-1) !== null;
const isFleetPaused = (people: People): boolean =>
  people.world.deeds.findLast(({ did }) => did.startsWith("fleet "))?.did === "fleet pause";
const hasCrashed = ({ world }: People): boolean =>
  [...world.sites.values()].some(({ cluster }) => cluster.history.some(({ nature }) => nature !== "good"));
const sentBack = ({ world }: People): Set<string> =>
  new Set(world.deeds.flatMap((deed) => (deed.did === "site revert" ? deed.site : [])));

function verb(name: RunVerb, rollout = "pos"): Action {
  return {
    isPossible: (_, { rollouts }) => new RegExp(`allowed verbs: .*${name}`).test(rollouts[rollout] ?? ""),
    play: (people) => people.rollout(name, rollout),
  };
}

function commit(play: Action["play"], isPossible: (people: People) => boolean = () => true): Action {
  return { isPossible: (people) => hasFile(people) && isPossible(people), play };
}

function rare(action: Action): Action {
  return { ...action, isRare: true };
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

const TABLE = {
  release: commit((people) => people.release()),
  "release bad": commit((people) => people.release({}, ["frail"])),
  "git revert": commit((people) => people.push({ pos: people.history().at(-2) ?? null })),
  comment: commit((people) => people.edit({ comment: `${people.history().length}` })),
  values: commit((people) => people.edit({ replicas: people.file().replicas + 1 })),
  "delete file": commit((people) => people.push({ pos: null })),
  "restore file": { isPossible: (people) => !hasFile(people), play: (people) => people.edit({}) },
  pause: verb("pause"),
  resume: verb("resume"),
  revert: verb("revert"),
  abort: verb("abort"),
  start: verb("start"),
  retry: {
    ...verb("retry"),
    isPossible: (people, shown) => hasCrashed(people) && verb("retry").isPossible?.(people, shown) === true,
  },
  "fleet pause": { isPossible: (people) => !isFleetPaused(people), play: (people) => people.fleet("pause") },
  "fleet resume": { isPossible: isFleetPaused, play: (people) => people.fleet("resume") },
  "site retry": { isPossible: hasCrashed, play: (people) => people.site("retry", "frail") },
  /** With a new record. */
  "site redeploy": {
    play: async (people) => {
      await people.newRecord(CANARY.site);
      await people.site("redeploy", CANARY.site);
    },
  },
  repair: {
    isPossible: (people) => hasCrashed(people) && people.world.crashes.size > 0,
    play: async ({ world }) => {
      world.crashes.clear();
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
  "longer soak": rare(commit((people) => people.edit({ soakMs: (people.file().soakMs ?? 0) + 1_000 }))),
  "new record": rare({ play: (people) => people.newRecord("frail") }),
  "minSample 9": rare(commit((people) => people.edit({ minSample: 9 }))),
  "release bad for slow": rare(commit((people) => people.release({}, ["slow"]))),
  "redeploy slow": rare({ play: (people) => people.site("redeploy", "slow") }),
  "revert canary": rare({ play: (people) => people.revertSite(CANARY.site) }),
  "revert slow": rare({ play: (people) => people.revertSite("slow") }),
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
        const staging = { version: "v2", replicas: 0, sites: [SPARE] };
        await people.push({ staging });
        const version = people.world.publish();
        await people.push({ staging: { ...staging, version }, pos: { ...people.file(), version, after: "staging" } });
      },
      ({ world }) => !world.sites.has(SPARE),
    ),
  ),
  "revert staging": rare(verb("revert", "staging")),
  "git revert staging": rare({
    isPossible: (people) => people.history("staging").length > 0,
    play: (people) => people.push({ staging: people.history("staging").at(-2) ?? null }),
  }),
  "release with floor": rare(commit((people) => people.release({ floor: `v${people.world.signed.size + 1}` }))),
  "release with floor v2": rare(commit((people) => people.release({ floor: "v2" }))),
  "release bad with noReturn": rare(commit((people) => people.release({ noReturn: true }, ["frail"]))),
  "release with scope": rare(commit((people) => people.release({ notFor: "frail" }))),
  "release with delay": rare(commit((people) => people.release({ laterAt: ["frail", "offline"] }))),
  "release with requires": rare(commit((people) => people.release({ requires: true }))),
  "disks are lost": rare({
    play: ({ world }) => {
      for (const site of [CANARY.site, "last"]) {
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
} satisfies Record<string, Action>;

export type ActionName = keyof typeof TABLE;
export const ACTIONS: Readonly<Record<ActionName, Action>> = TABLE;
