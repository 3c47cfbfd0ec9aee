import { describe, expect, it } from "vitest";
import type { Site } from "../../../hub/fleet/site.ts";
import { pendingProgress, type SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { connectionOf } from "../../../hub/views/sites/connection.ts";
import { memberOf, runOf } from "../rollout/samples.ts";

const MINUTE = 60_000;

describe("a site that the hub last heard from at minute 1", () => {
  type Facts = { minute?: number; site?: Partial<Site>; progress?: Partial<SiteProgress>; connected?: Set<string> };

  it.each<[string, Facts, string]>([
    ["is online for 13 hours while it is idle", { minute: 780 }, "online"],
    ["is offline after that", { minute: 782 }, "offline"],
    ["is offline if the broker has no connection to it", { connected: new Set() }, "offline"],
    ["is offline after three intervals in an open wave", { progress: { outcome: "applying" } }, "offline"],
    [
      "need not report often before it has accepted",
      { progress: { outcome: "notified", since: 2 * MINUTE } },
      "online",
    ],
    ["need not report often in another wave", { progress: { outcome: "succeeded", wave: 1 } }, "online"],
    ["is offline if a run has found that since", { progress: { outcome: "offline", since: 2 * MINUTE } }, "offline"],
    ["is online if a run had found it offline before", { progress: { outcome: "offline" } }, "online"],
    ["differs from a site that has never connected", { site: { heardAt: 0 } }, "never"],
  ])("%s", (_, { minute = 5, site, progress, connected }, expected) => {
    const member = memberOf("a", {}, { site: { ...memberOf("a").site, heardAt: MINUTE, presence: "online", ...site } });
    const run = runOf([memberOf("b")]);
    const sites = run.sites.with(progress ? [["a", { ...pendingProgress(0, 0), ...progress }]] : []);
    const runs = [{ run: { ...run, sites }, openWave: 0 }];
    expect(connectionOf(member, { now: minute * MINUTE, runs, connected })).toBe(expected);
  });
});
