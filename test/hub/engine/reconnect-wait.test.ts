import { expect, test, vi } from "vitest";
import { ReconnectWait } from "../../../hub/engine/reconnect-wait.ts";
import { memberOf } from "../rollout/samples.ts";
import { ShopLab } from "../views/shop-lab.ts";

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

test("a run goes on if the wait ends while the hub decides", async () => {
  const lab = await ShopLab.running();
  await lab.kill();
  for (const site of lab.sites.values()) site.dark = true;
  // Node's timers can fire a moment early, and a decision takes time.
  const { clock } = lab;
  const [after, monotonic] = [clock.after.bind(clock), clock.monotonic.bind(clock)];
  const lastMoment = monotonic() + 59_999;
  let spentMs = 0;
  const early = (ms: number): number => (monotonic() + ms === lastMoment + 1 ? ms - 1 : ms);
  vi.spyOn(clock, "after").mockImplementation((ms, run) => after(early(ms), run));
  vi.spyOn(clock, "monotonic").mockImplementation(
    () => monotonic() + (monotonic() < lastMoment ? 0 : (spentMs += 0.4)),
  );
  await lab.start();
  await lab.release("1.1.0");
  await lab.pass(44);
  expect(lab.view("pos-2")?.words).toMatch(/^The hub has just started/);
  clock.advance(999);
  await lab.settle();
  await lab.pass(2);
  expect(lab.view("pos-2")?.words).not.toMatch(/^The hub has just started/);
});
