import { expect, it } from "vitest";
import type { Site } from "../../../hub/fleet/site.ts";
import { fallsSilentAt, silentSince } from "../../../hub/rollout/progress/silence.ts";
import { ON_V1, situation } from "./site-situation.ts";

const SOAKING = `${ON_V1}, north names v2 soaking, a commits`;

/** Returns how many seconds after the site's last message its silence has begun, if it lasts. */
function silenceAfter(events: string, change: Partial<Site>): number | undefined {
  const { before, site, member, context } = situation(events);
  const since = silentSince(before, { ...site, member: { ...member, site: { ...member.site, ...change } } }, context);
  return since && (since - member.site.heardAt) / 1000;
}

it("a silence begins when the connection ends, and outlasts a restart of the hub", () => {
  const silent = `${SOAKING}, 1m pass, a leaves, 5m pass`;
  expect(silenceAfter(silent, {})).toBe(62);
  expect(silenceAfter(silent, { presence: "unknown" })).toBe(62);
});

it("a site of a passed wave that stops reporting is silent from its last message", () => {
  expect(silenceAfter(`${ON_V1}, north names v2 canary, a commits, 1h pass`, { offlineAt: 2 ** 53 })).toBe(0);
});

it("a silence ends with the next connection", () => {
  const { before, site, context } = situation(SOAKING);
  expect(silentSince({ ...before, silentSince: context.now }, site, context)).toBeUndefined();
});

it("no site falls silent once the run has completed", () => {
  const { before, site, context } = situation(`${ON_V1}, north completes v2, a leaves`);
  expect(fallsSilentAt(before, site, context)).toBe(Number.POSITIVE_INFINITY);
});

it("a passed wave need not report while the hub waits for its sites to reconnect", () => {
  const { before, site, context } = situation(`${ON_V1}, north names v2 canary, a commits`);
  expect(fallsSilentAt(before, site, context) - site.member.site.heardAt).toBe(30 * 60_000 + 1);
  expect(fallsSilentAt(before, site, { ...context, takeSlot: null })).toBe(Number.POSITIVE_INFINITY);
});
