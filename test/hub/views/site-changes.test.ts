import { expect, onTestFinished, test, vi } from "vitest";
import { siteDetails } from "../../../shared/contract/api/site.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import { changeDetails, changeText } from "../../../shared/texts/change-text.ts";
import { operator } from "../../cli/daily-fleet.ts";
import { BY_ADA, ShopLab } from "./shop-lab.ts";

const GRACE = { commit: "7d2e5b4001", name: "Grace", email: "grace@example.com" };

/** The sites of the lab send no events by themselves, so the tests send what an agent would. */
async function openLab() {
  const lab = await ShopLab.open();
  lab.repository.changed.set("rollouts/pos.yaml", GRACE);
  await lab.release("1.0.0");
  const { skerry, end } = await operator(lab);
  onTestFinished(end);
  let number = 0;
  const send = async (kind: SiteEvent["kind"], version: string, more: Partial<SiteEvent> = {}) => {
    const found = lab.hub.read().bundles.get("pos")?.get(version);
    const digest = shortenDigest(found?.kind === "accepted" ? found.digest : "");
    const at = formatTimestamp(lab.clock.now());
    await lab.site("s-1").event({ number: (number += 1), at, kind, bundle: "pos", digest, ...more });
    await lab.pass(1);
  };
  const update = async (version: string, words = "assigned") => {
    await send("applying", version, { words });
    await send("committed", version);
  };
  const changes = async () => {
    const { out } = await skerry("site", "show", "s-1", "-o", "json");
    return siteDetails.parse(JSON.parse(out.join("\n"))).changes ?? [];
  };
  const history = async () => (await changes()).map((each) => `${changeText(each)}: ${changeDetails(each)}`);
  await update("1.0.0");
  return { lab, skerry, send, update, changes, history };
}

const released = (run: string) => `released by Grace <grace@example.com> with commit 7d2e5b400 (run ${run})`;

test("a site's history names who released and who reverted a version, the run, and the reason", async () => {
  const { lab, skerry, update, history, changes } = await openLab();
  await lab.release("1.1.0");
  await update("1.1.0");
  await lab.ask("revert", "pos-2");
  await update("1.0.0");
  const reverted = 'reverted by ada: "wrong prices" (run pos-2)';
  expect(await history()).toEqual([
    `pos 1.1.0 -> 1.0.0: ${reverted}`,
    `pos 1.0.0 -> 1.1.0: ${released("pos-2")}`,
    `pos 1.0.0: ${released("pos-1")}`,
  ]);
  expect((await changes())[0]?.steps.map(({ kind }) => kind)).toEqual(["applying", "committed"]);
  expect((await skerry("site", "show", "s-1")).out.join("\n")).toContain(`  pos 1.1.0 -> 1.0.0  ${reverted}\n`);
  expect((await skerry("fleet", "events", "--site", "s-1", "--who", "ada")).out).toEqual([
    expect.stringContaining(`applying   s-1: pos 1.0.0: the last update was ${reverted}`),
  ]);
});

test("events that arrive after a later assignment still name their own run", async () => {
  const { lab, update, history } = await openLab();
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  await update("1.1.0");
  await update("1.2.0");
  expect((await history()).slice(0, 2)).toEqual([
    `pos 1.1.0 -> 1.2.0: ${released("pos-3")}`,
    `pos 1.0.0 -> 1.1.0: ${released("pos-2")}`,
  ]);
});

test("commands for one site name their person, and the next release does not", async () => {
  const { lab, update, history } = await openLab();
  await lab.release("1.1.0");
  await update("1.1.0");
  await lab.hub.actOnSite({ site: "s-1", verb: "revert", bundles: ["pos"], ...BY_ADA });
  await update("1.0.0");
  await lab.hub.actOnSite({ site: "s-1", verb: "retry", who: "bob", reason: "it was the printer" });
  await update("1.1.0");
  await lab.release("1.2.0");
  await update("1.2.0");
  expect((await history()).slice(0, 3)).toEqual([
    `pos 1.1.0 -> 1.2.0: ${released("pos-3")}`,
    'pos 1.0.0 -> 1.1.0: retried by bob: "it was the printer"',
    'pos 1.1.0 -> 1.0.0: reverted at this site by ada: "wrong prices"',
  ]);
});

test("a file that steps back names the author of that commit", async () => {
  const { lab, update, history } = await openLab();
  await lab.release("1.1.0");
  await update("1.1.0");
  lab.repository.changed.set("rollouts/pos.yaml", { commit: "b0b0b0b0b0", name: "Bob", email: "bob@example.com" });
  await lab.release("1.0.0");
  await update("1.0.0");
  expect((await history())[0]).toMatch(/^pos 1\.1\.0 -> 1\.0\.0: .* by Bob <bob@example.com> with commit b0b0b0b0b/);
});

test("a failed update is one change, and a version from a drive belongs to no run", async () => {
  const { lab, send, update, history } = await openLab();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0");
  await send("applying", "1.1.0", { words: "assigned" });
  await send("reverting", "1.1.0", { code: "unhealthy", words: "CrashLoopBackOff" });
  await send("reverted", "1.0.0");
  await update("1.2.0", "adopted");
  expect((await history()).slice(0, 2)).toEqual([
    "pos 1.0.0 -> 1.2.0: installed from a drive or folder at the site",
    `pos 1.0.0 -> 1.1.0: ${released("pos-2")}; it failed, and the site rolled back to 1.0.0`,
  ]);
});

test("a range of days includes its last day, in the reader's zone", async () => {
  const { lab, skerry, send } = await openLab();
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("TZ", "Asia/Tokyo");
  // These are 23:00 on 2 November and 01:00 on 3 November in Tokyo.
  for (const hours of [6, 2]) {
    lab.clock.advance(hours * 3_600_000);
    await send("drift", "1.0.0");
  }
  const timesOn = async (since: string, until: string) => {
    const { out, err } = await skerry("fleet", "events", "--site", "s-1", "--since", since, "--until", until);
    return [...out.map((line) => line.slice(0, 13)), ...err];
  };
  expect(await timesOn("2026-11-02", "2026-11-02")).toEqual(["2026-11-02 17", "2026-11-02 17", "2026-11-02 23"]);
  expect(await timesOn("2026-11-03", "2026-11-04")).toEqual(["2026-11-03 01"]);
  expect(await timesOn("2026-11-03", "2026-11-01")).toEqual([expect.stringContaining("--until must be later")]);
  expect(await timesOn("2026-02-30", "2026-11-01")).toEqual([expect.stringContaining("is not a duration, a day")]);
});
