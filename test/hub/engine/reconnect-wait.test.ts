import { expect, test } from "vitest";
import { ReconnectWait } from "../../../hub/engine/reconnect-wait.ts";
import { memberOf } from "../rollout/samples.ts";

/** One site never returns. The result is the number of seconds for which the hub waits. */
function secondsOfWait(returns: readonly number[]): number {
  const members = [...returns.keys(), "gone"].map((id) => memberOf(`s-${id}`));
  const wait = new ReconnectWait(
    members.map((member) => ({ ...member, site: { ...member.site, presence: "online" } })),
    0,
  );
  for (const [index, at] of returns.entries()) wait.siteReturned(`s-${index}`, at * 1_000);
  return Math.round(wait.remainingMs(0) / 1_000);
}

function spread(sites: number, from: number, to: number): number[] {
  return Array.from({ length: sites }, (_, index) => from + ((to - from) * (index + 1)) / sites);
}

test.each([
  ["a small fleet that returns at once", spread(300, 0, 10), 60],
  ["a large fleet that needs five minutes", spread(30_000, 5, 300), 330],
  ["the same fleet with one late site a second", [...spread(30_000, 5, 300), ...spread(600, 300, 900)], 332],
  ["a fleet that returns only after the wait has ended", spread(3_000, 61, 70), 60],
])("the wait fits %s", (_, returns, seconds) => {
  expect(secondsOfWait(returns)).toBe(seconds);
});
