/** Four of twelve shops switch off from 20:00 until 06:00. Day 0 is a Monday. */
import { expect, test } from "vitest";
import { currentStatus } from "../../../hub/views/fleet/status-view.ts";
import { timeline } from "../../../hub/views/fleet/timeline.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { show } from "../../promises/terminal.ts";
import { DAY, HOUR, MINUTE, OnCallLab } from "./on-call-lab.ts";
import { statusAtHub } from "./shown.ts";

const SHOPS = ["s-1", "s-2", "s-3", "s-4"];
const QUIET = "Nothing needs you.";

async function calendar(shops = SHOPS) {
  const lab = await OnCallLab.withSites(12);
  const monday = DAY * Math.ceil(lab.clock.now() / DAY);
  const at = (day: number, hour: number): number => monday + day * DAY + hour * HOUR;
  /** Returns what the headline said on the way. */
  const until = async (day: number, hour: number): Promise<string[]> => {
    const said = new Set<string>();
    for (let left = at(day, hour) - lab.clock.now(); left > 0; left = at(day, hour) - lab.clock.now()) {
      const minutes = Math.min(said.size === 0 ? 10 : 240, left / MINUTE);
      await lab.wait(minutes, minutes);
      said.add(lab.headline().text);
    }
    return [...said];
  };
  const close = async (day: number, hour = 20): Promise<void> => {
    await until(day, hour);
    await lab.cut(...shops);
  };
  /** Returns what the headline said while the shops were closed. */
  const night = async (day: number, days = 1): Promise<string[]> => {
    await close(day);
    const said = await until(day + days, 6);
    await lab.mend(...shops);
    return said;
  };
  /** Plays the nights from `first` to `last`, and returns the days of those that were news. */
  const nights = async (first: number, last: number, holiday = -1): Promise<number[]> => {
    const news: number[] = [];
    for (let day = first, days = 1; day <= last; day += days) {
      days = day % 7 === 5 || day + 1 === holiday ? 2 : 1;
      if ((await night(day, days)).join() !== QUIET) news.push(day);
    }
    return news;
  };
  return { lab, at, until, close, night, nights };
}

test("only the first night, the first Sunday and a holiday are news", async () => {
  const { lab, nights, close, until } = await calendar();
  expect(await nights(0, 15, 10)).toEqual([0, 5, 9]);
  // A week after the holiday, it does not excuse a shop that stays dark.
  await close(16);
  await until(17, 6);
  await lab.mend("s-2", "s-3", "s-4");
  await until(17, 7.25);
  expect(lab.headline().text).toBe("1 site did not come back at the usual time.");
});

test("a usual night is a notice, also if most of the fleet is closed, and no place glows on the map", async () => {
  const { lab, night, close, until } = await calendar(Array.from({ length: 11 }, (_, index) => `s-${index + 1}`));
  await night(0);
  await close(1, 20.5);
  await until(1, 23);
  expect(lab.headline()).toMatchObject({ text: QUIET, severity: "normal" });
  expect((await show(lab.hub)).fleet).toContain("· 11 sites are offline, as usual at this time (for 2 h)");
  await lab.cut("s-12");
  await until(2, 1);
  expect(lab.headline()).toMatchObject({ text: "1 site is offline.", severity: "warning" });
  const { sites } = currentStatus({ hub: lab.hub, joins: { summary: () => null }, connections: () => new Map() });
  expect(sites.filter(({ isUsual }) => !isUsual)).toMatchObject([{ id: "s-12", state: "offline" }]);
});

test("shops that stay dark are new trouble and on the timeline from their usual return", async () => {
  const { lab, at, nights, close, until } = await calendar();
  await nights(0, 11);
  await close(12);
  await until(14, 6);
  await lab.mend("s-3", "s-4");
  expect(await until(14, 7)).toEqual([QUIET]);
  await until(14, 10);
  const title = "2 sites did not come back at the usual time";
  expect(lab.headline()).toEqual({ text: `${title}.`, age: "This began 4 h ago.", severity: "warning" });
  const morning = async () =>
    (await timeline(lab.hub, lab.hub.read(), { since: at(13, 10), until: at(14, 10) })).entries;
  const entry = { title, at: formatTimestamp(at(14, 6)), sites: { first: ["s-1", "s-2"] } };
  expect(await morning()).toMatchObject([entry]);
  await lab.mend("s-1", "s-2");
  await lab.wait(2);
  await lab.restart(MINUTE);
  expect(await morning()).toMatchObject([entry]);
});

test("a holiday is one warning, which a mark ends", async () => {
  const { lab, night, close, until } = await calendar();
  await night(0);
  await close(1);
  await until(2, 9);
  expect(statusAtHub(lab.hub.read()).entries).toMatchObject([{ severity: "warning", sites: { first: SHOPS } }]);
  expect((await lab.incidents()).map(({ title }) => title)).toEqual(["4 sites did not come back at the usual time"]);
  await lab.mark({ cause: "offline" });
  expect(lab.headline().text).toBe(QUIET);
});

test("a closed Sunday does not excuse an outage on Monday morning", async () => {
  const { lab, nights, close, until } = await calendar();
  await nights(0, 12);
  await close(14, 10);
  expect(await until(14, 10.1)).toEqual(["4 sites went offline together."]);
  expect(lab.headline().severity).toBe("warning");
});

test("a hub that was down when the shops opened gives them time to connect", async () => {
  const { lab, night, close, until } = await calendar();
  await night(0);
  await close(1);
  await until(2, 5);
  await lab.restart(4 * HOUR);
  expect(await until(2, 9.5)).toEqual([QUIET]);
  await until(2, 10.25);
  expect(lab.headline().text).toBe("4 sites did not come back at the usual time.");
});

test("a hub that restarts in an outage says so, and knows how old the outage is", async () => {
  const lab = await OnCallLab.withSites(12);
  await lab.wait(180, 60);
  await lab.cut("s-2", "s-4", "s-6", "s-8", "s-10", "s-12");
  const since = formatTimestamp(lab.clock.now());
  await lab.wait(40, 10);
  await lab.restart(MINUTE, async () => {
    expect((await show(lab.hub)).fleet).toMatch(
      /^shops: The hub has just started and waits for its sites, and 6 sites with region=south are offline\..*offline \(for 41 min\)/s,
    );
    // The last messages are hours old, but the hub knows that s-1 was still connected after that.
    const times = () => ["s-2", "s-1"].map((id) => lab.fleet().sites.find((site) => site.id === id)?.offlineSince);
    const expected = [since, expect.toSatisfy((time: string) => time > since)];
    expect(times()).toEqual(expected);
    await lab.wait(2);
    expect(times()).toEqual(expected);
  });
});
