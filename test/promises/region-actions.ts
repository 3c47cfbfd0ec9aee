import { isEarlier, isOlder, type RolloutFile, type RunVerb, type Shown, type Signed, WINDOW } from "./oracle/facts.ts";
import { isAllowed } from "./oracle/texts.ts";
import type { People } from "./people.ts";
import { fileFor, OTHER, REGIONS, type Region, SHOPS, shopsReturn } from "./regions.ts";

interface RegionAction {
  /**
   * How often random sequences choose the action. One with the weight 0 is only for written cases.
   */
  weight: number;
  isPossible(people: People, shown: Shown): boolean;
  play(people: People): Promise<void>;
}

function action(
  weight: number,
  play: RegionAction["play"],
  isPossible: RegionAction["isPossible"] = () => true,
): RegionAction {
  return { weight, play, isPossible };
}

function highestVersion({ world }: People): string {
  return [...world.signed.keys()].reduce((a, b) => (isOlder(a, b) ? b : a));
}

function publishMinor(people: People, signed: Signed = {}): string {
  return people.world.publish(signed, "pos", `v1.${Number(highestVersion(people).split(".")[1]) + 1}.0`);
}

/** A hotfix has a lower number than any later release, although it is published after them. */
function publishHotfix({ world }: People, of: string): string {
  const minor = of.replace(/\d+$/, "");
  const patch = [...world.signed.keys()].filter((version) => version.startsWith(minor)).length;
  return world.publish({}, "pos", `${minor}${patch}`);
}

/** Commits to the file of a region. */
function commitsOf(region: Region) {
  const [, frail, traveller] = SHOPS[region];
  const halves = [SHOPS[region].slice(0, 1), [...SHOPS[region].slice(1), ...SHOPS[OTHER[region]]]];
  const hasFile = (people: People) => people.history(region).at(-1) !== null;
  const edit = (weight: number, change: (people: People) => Partial<RolloutFile>, isPossible = hasFile) =>
    action(weight, (people) => people.edit(change(people), region), isPossible);
  const naming = (weight: number, versionOf: (people: People) => string) =>
    edit(
      weight,
      (people) => ({ version: versionOf(people) }),
      (people) => versionOf(people) !== people.file(region).version,
    );
  const crashing = (weight: number, shop: string, hasFrom = false) =>
    edit(weight, (people) => {
      const version = publishMinor(people, hasFrom ? { from: people.file(region).version } : {});
      people.world.crashes.add(`${shop} ${version}`);
      return { version };
    });
  const before = (people: People, steps: number): RolloutFile | null | undefined => {
    const from = steps === 1 ? people.file(region) : before(people, steps - 1);
    return from && people.history(region).findLast((file) => file !== null && isEarlier(file, from));
  };
  const back = (weight: number, steps: number) =>
    edit(
      weight,
      (people) => {
        const { version, replicas } = before(people, steps) ?? people.file(region);
        return { version, replicas };
      },
      (people) => before(people, steps) != null,
    );
  const setting = (weight: number, change: Partial<RolloutFile>) =>
    action(weight, async (people) => people.amend(change, region));
  return {
    releases: edit(10, (people) => ({ version: publishMinor(people) })),
    "releases bad": crashing(3, frail),
    "releases bad for shop 3": crashing(1, traveller),
    "releases with from and bad for shop 3": crashing(0, traveller, true),
    "releases a hotfix": edit(5, (people) => ({ version: publishHotfix(people, people.file(region).version) })),
    "releases with scope": edit(0, (people) => ({ version: publishMinor(people, { notFor: traveller }) })),
    /** Only a site with the version that the file has named until now may take the new one. */
    "releases with from": edit(0, (people) => ({
      version: publishMinor(people, { from: people.file(region).version }),
    })),
    /** The file names the version of the other region, which may be higher or lower. */
    follows: naming(8, (people) => people.file(OTHER[region]).version),
    "names the highest": naming(4, highestVersion),
    "raises a value": edit(6, (people) => ({ replicas: people.file(region).replicas + 1 })),
    "goes back": back(6, 1),
    "goes back two": back(4, 2),
    "soaks longer": edit(1, (people) => ({ soakMs: (people.file(region).soakMs ?? 0) + 1_000 })),
    "deletes its file": action(1, (people) => people.push({ [region]: null }), hasFile),
    "restores its file": edit(
      6,
      () => ({}),
      (people) => !hasFile(people),
    ),
    "has windows": setting(1, { hasWindow: true }),
    "has a pace": setting(0, { pace: { perMinute: 1 } }),
    "ignores late shops": setting(0, { ignoresLate: true }),
    "comes second": setting(0, { after: OTHER[region] }),
    /** These three change the files only in a variant of the sequence. */
    "is renamed": action(0, (people) => people.reorganize(region, [undefined]), hasFile),
    "is copied and deleted": action(
      0,
      (people) => people.reorganize(region, [undefined], { copiesFirst: true }),
      hasFile,
    ),
    "is split": action(0, (people) => people.reorganize(region, halves), hasFile),
    /** A broader rollout brings the version of this region to both regions. */
    "shares its version": action(0, (people) => people.push({ all: fileFor(REGIONS, people.file(region).version) })),
  };
}

function commandsOf(region: Region) {
  const verb = (weight: number, name: RunVerb) =>
    action(
      weight,
      (people) => people.rollout(name, region),
      (_, shown) => isAllowed(shown, region, name),
    );
  return {
    reverts: action(
      8,
      (people) => people.rollout("revert", region),
      (people) => people.history(region).length > 1,
    ),
    aborts: verb(3, "abort"),
    pauses: verb(3, "pause"),
    resumes: verb(5, "resume"),
    starts: verb(1, "start"),
    "starts records": action(
      8,
      (people) => people.startRecords(region),
      ({ world }, shown) => isAllowed(shown, region, "start") && world.deeds.some(({ did }) => did === "secret set"),
    ),
    "skips shop 3": action(0, (people) => people.skip(SHOPS[region][2], region)),
  };
}

function eventsAt(shop: string, weight: number) {
  const isConnected = ({ world }: People) => world.site(shop).agent.connected;
  return {
    leaves: action(
      5 * weight,
      ({ world }) => {
        world.site(shop).agent.darken(true);
        return world.pass(4_000);
      },
      isConnected,
    ),
    returns: action(
      3,
      (people) => shopsReturn(people, [shop]),
      (people) => !isConnected(people),
    ),
    moves: action(4 * weight, (people) =>
      people.move(shop, OTHER[people.world.repository.record(shop).labels["region"] as Region]),
    ),
    "is sent back": action(
      2,
      (people) => people.site("revert", shop),
      ({ world }) => world.site(shop).pos.history.length > 1,
    ),
    /** Each version then verifies for 40 s, so that people can act between two steps. */
    "is slow": action(0, async ({ world }) => void (world.site(shop).pos.slowness.start = 400)),
    "is held": action(weight, (people) => people.site("hold", shop)),
    "loses its disk": action(weight, ({ world }) => {
      world.site(shop).agent.loseDisk(1_000);
      world.note({ did: "lose disk", site: shop });
      return world.pass(10_000);
    }),
  };
}

function opening(region: Region): RegionAction {
  const shop = SHOPS[region][3];
  const open = (people: People) => {
    people.world.join(shop, region);
    return people.push();
  };
  return action(4, open, ({ world }) => !world.sites.has(shop));
}

/** Puts a subject before the name of each action, as in `north releases`. */
function by<Subject extends string, Name extends string>(
  subject: Subject,
  actions: Record<Name, RegionAction>,
): Record<`${Subject} ${Name}`, RegionAction> {
  const entries = Object.entries(actions).map(([name, each]) => [`${subject} ${name}`, each]);
  return Object.fromEntries(entries);
}

export const REGION_ACTIONS = {
  ...by("north", { ...commitsOf("north"), ...commandsOf("north") }),
  ...by("south", { ...commitsOf("south"), ...commandsOf("south") }),
  ...by("n2", eventsAt("n2", 0)),
  ...by("n3", eventsAt("n3", 1)),
  ...by("s3", eventsAt("s3", 1)),
  /** A run has time for all its waves, even if it has a window. */
  "long wait": action(0, ({ world }) => world.pass(2 * WINDOW.everyMs)),
  "n4 opens": opening("north"),
  "s4 opens": opening("south"),
  "both raise a value": action(4, async (people) => {
    for (const region of REGIONS) await people.edit({ replicas: people.file(region).replicas + 1 }, region);
  }),
};
