import { describe, expect, it } from "vitest";
import { versionKey } from "../../../hub/fleet/commits.ts";
import { expiredRuns, needsOfSites } from "../../../hub/rollout/retention/expired-runs.ts";
import { fleetAfter } from "./tables/events.ts";
import { nameOf } from "./tables/vocabulary.ts";

const completes = (...versions: string[]): string => versions.map((name) => `north completes ${name}`).join(", ");
const FIVE = `a opens, ${completes("v1", "v2", "v3", "v4", "v5")}`;
const REVERT = "revert north, sites follow";
const REVERTED = `a opens, ${completes("v1", "v2")}, ${REVERT}, ${completes("v3", "v4", "v5")}`;
const MISSED = `a opens, b opens, ${completes("v1")}, b is held, ${completes("v2", "v3")}`;
const WITH_STEP = `${MISSED}, v4 is from v2, v5 is from v2, ${completes("v4", "v5")}, the fleet is paused, 1s pass`;
const IN_SOUTH = ["v1", "v2", "v3", "v4", "v5"].map((name) => `south completes ${name}`).join(", ");

interface Example {
  events: string;
  /** These sites are retired after the events. By default, that is the site a. */
  retired?: readonly string[];
  /** The bundle's branch still has these versions. */
  published?: readonly string[];
  /** This many seconds lie between the end of the retention and the last event. */
  retention?: number;
}

function fleetOf({ events, retired = ["a"] }: Example) {
  const { hub } = fleetAfter(events);
  for (const site of retired) hub.changeSite(site, { retired: true });
  return hub;
}

function expired(example: Example): string {
  const { published = [], retention = -1 } = example;
  const hub = fleetOf(example);
  const isPublished = ({ digest }: { digest: string }) => published.includes(nameOf({ digest, values: "" }));
  const runs = expiredRuns(hub.state(), needsOfSites(hub.state(), hub.now), {
    before: hub.now - retention * 1000,
    isPublished,
  });
  return runs.map(({ id }) => id).join(" ");
}

describe("with a retention", () => {
  it.each<[string, Example, string]>([
    ["all runs but the last two go, the oldest first", { events: FIVE }, "north-1 north-2 north-3"],
    [
      "a run that ended within the retention stays",
      { events: `a opens, ${completes("v1", "v2")}, 1h pass, ${completes("v3", "v4", "v5")}`, retention: 60 },
      "north-1",
    ],
    [
      "the run of a step stays while a site needs it, although no site has run that version",
      { events: WITH_STEP },
      "north-3",
    ],
    ["that step goes when the site is retired", { events: WITH_STEP, retired: ["a", "b"] }, "north-1 north-2 north-3"],
    ["that step goes when no rollout selects the site", { events: `${WITH_STEP}, b moves west` }, "north-2 north-3"],
    ["the runs of the versions that a site ran stay", { events: FIVE, retired: [] }, ""],
    [
      "the first and last run of such a version stay, and the one that a site's assignment names",
      { events: `a opens, b opens, ${completes("v1", "v1")}, b moves west, ${completes("v1", "v1", "v2", "v3")}` },
      "north-3",
    ],
    [
      "the first run of a version stays while one of the last runs has that version",
      { events: `a opens, ${completes("v1", "v2", "v2", "v2", "v2")}` },
      "north-1 north-3",
    ],
    [
      "the runs of a rollout in `after` stay while their version is published",
      {
        events: `b opens in the south, ${IN_SOUTH}, a opens, ${completes("v1", "v2", "v3")}, north names v4 after-south, 1s pass`,
        retired: ["a", "b"],
        published: ["v1"],
      },
      "north-1 south-2 north-2",
    ],
    [
      "the run that stopped a version stays while that version is published",
      { events: REVERTED, published: ["v1", "v2"] },
      "north-1 north-3",
    ],
    ["that run goes when no file can name its version", { events: REVERTED }, "north-1 north-2 north-3"],
    [
      "that run stays while another run has the same content",
      { events: `a opens, ${completes("v1", "v2+6", "v2+5")}, ${REVERT}, ${completes("v2+7", "v2+7", "v2+7")}` },
      "north-1 north-2",
    ],
    [
      "the run of the version that was published last stays",
      { events: `a opens, ${completes("v1", "v2.1", "v3", "v4", "v5")}` },
      "north-1 north-3",
    ],
  ])("%s", (_rule, example, runs) => {
    expect(expired(example)).toBe(runs);
  });

  it("a site needs the version to which it is pinned, with the run that has pinned it", () => {
    const hub = fleetOf({ events: `a opens, b opens, ${completes("v1", "v2")}, a is pinned`, retired: ["b"] });
    hub.changeSite("a", { assigned: {} }, { commits: {}, report: null });
    const { versions, runs } = needsOfSites(hub.state(), hub.now);
    expect([[...versions], [...runs]]).toEqual([[versionKey(hub.version("v1"))], ["north-2"]]);
  });

  it("a site needs the version that it reports as its previous one", () => {
    const hub = fleetOf({ events: `a opens, ${completes("v1", "v2")}`, retired: [] });
    hub.changeSite("a", {}, { commits: {} });
    expect(needsOfSites(hub.state(), hub.now).versions).toEqual(
      new Set(["v1", "v2"].map((name) => versionKey(hub.version(name)))),
    );
  });
});
