import assert from "node:assert/strict";
import type { Site } from "../../hub/fleet/site.ts";
import { ProgressMap } from "../../hub/rollout/model/progress-map.ts";
import type { Reason } from "../../hub/rollout/model/reason.ts";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { byPerson, held, rollback } from "../hub/rollout/outlook.ts";
import { ALL_COUNTED, sampleOf, targetOf } from "../hub/rollout/samples.ts";
import { seen } from "../hub/views/sample.ts";
import type { Check } from "./check.ts";
import { counts } from "./check.ts";
import { calm, memberFor, runFor, SHOPS, soaking } from "./scenes.ts";

/** All shops get names, and the regions lie far apart on the map. */
function named(scene: Snapshot): Snapshot {
  const members = scene.members.map((member, index) => ({
    ...member,
    description: { displayName: `Kiel ${index + 1}` },
    labels: { ...member.labels, lat: `${54 - 3 * (index % 3)}`, lon: "10" },
  }));
  return { ...scene, members };
}

function waitingFor(reason: Reason): Snapshot {
  const scene = soaking(Date.now());
  return {
    ...scene,
    runs: scene.runs.map((each) => (each.run.rollout === "pos" ? seen(each.run, held(reason)) : each)),
  };
}

function withFirstSite(scene: Snapshot, change: Partial<Site>): Snapshot {
  return {
    ...scene,
    members: scene.members.map((each, index) => (index === 0 ? { ...each, site: { ...each.site, ...change } } : each)),
  };
}

function reverting(): Snapshot {
  const now = Date.now();
  const because = byPerson("ada", "the link drops");
  const run = runFor({ "s-0001": "offline" }, { kind: "reverting", because, since: now }, now);
  run.sites = ProgressMap.of(
    [...run.sites].map(([id, site]) => [id, id === "s-0001" ? { ...site, rollbackTo: targetOf(1) } : site]),
  );
  const outlook = rollback(because, { back: 0, behind: sampleOf("offline", "s-0001") });
  const members = SHOPS.map((shop, index) => memberFor(shop, index === 0 ? "runs2" : undefined, now));
  return { ...calm(now), members, runs: [seen(run, outlook)] };
}

const OFFLINE = sampleOf("offline", "s-0001", "s-0002");
const QUORUM = {
  kind: "quorum",
  sites: OFFLINE,
  counted: 0,
  of: 2,
  needed: 1,
  absent: { ...ALL_COUNTED, offline: OFFLINE },
} as const;
const HARM = {
  kind: "suspect",
  trouble: "harm",
  wave: "canary",
  sites: sampleOf("succeeded", "s-0001", "s-0003", "s-0004"),
  of: 7,
  bundle: "base",
  others: { unhealthy: 0, of: 18 },
} as const;

const CARDS: readonly [name: string, title: RegExp, buttons: string[], scene: () => Snapshot][] = [
  ["harm", /may harm another bundle/, ["Revert", "Pause"], () => waitingFor({ ...HARM, since: Date.now() })],
  [
    "silence",
    /have fallen silent/,
    ["Revert", "Promote"],
    () => waitingFor({ ...QUORUM, kind: "silent", wave: "lab" }),
  ],
  ["quorum", /waits for offline or held sites/, [], () => waitingFor({ ...QUORUM, wave: "canary" })],
  [
    "restarts",
    /restart/,
    ["Mark as known"],
    () => withFirstSite(calm(Date.now()), { restarts: [4, 3, 2, 1].map((ago) => Date.now() - ago * 60_000) }),
  ],
  [
    "unreachable",
    /offline.*reverted/,
    ["Mark as known"],
    () => withFirstSite(reverting(), { presence: "offline", heardAt: Date.now() - 3_600_000 }),
  ],
];

export const INCIDENT_CHECKS: readonly Check[] = [
  ...CARDS.map(
    ([name, title, buttons, scene]): Check => ({
      what: `the card for ${name} has the names of its shops, and its next steps`,
      run: async (stage) => {
        stage.hub.show(named(scene()));
        const page = await stage.open();
        const card = page.locator(".card", { hasText: title });
        assert.match(await card.innerText(), /Kiel 1\b/);
        assert.doesNotMatch(await card.locator(".card-details").innerText(), /s-00/);
        assert.deepEqual(await card.getByRole("button").allInnerTexts(), buttons);
        await stage.shot(page, `card-${name}`, false);
      },
    }),
  ),
  {
    what: "a mark for the card of dead shops leaves out a shop whose link has only just dropped",
    run: async (stage) => {
      const scene = calm(Date.now());
      const members = SHOPS.map((shop, index) => {
        const member = { ...memberFor(shop, undefined, scene.now), labels: {} };
        const heardAt = scene.now - (index < 6 ? 40 * 86_400_000 : 60_000);
        return index > 6 ? member : { ...member, site: { ...member.site, presence: "offline" as const, heardAt } };
      });
      stage.hub.show({ ...scene, members });
      const page = await stage.open();
      const row = page.locator(".older li", { hasText: "6 sites are offline" });
      await row.locator("summary").first().click();
      await row.getByRole("button", { name: "Mark as known" }).click();
      await page.getByRole("dialog").getByText("all 6 sites that have been offline").waitFor();
    },
  },
  {
    what: "a lost region stands out on the map, unless the hub has just started",
    run: async (stage) => {
      const now = Date.now();
      const members = SHOPS.map((shop) =>
        memberFor(shop, shop.labels["region"] === "north" ? "offline" : undefined, now),
      );
      stage.hub.show(named({ ...calm(now), members }));
      const page = await stage.open();
      assert.equal(await page.locator(".map-lost").getAttribute("aria-label"), "9 sites: 9 offline");
      const trouble = {
        at: now,
        startedAt: now + 1,
        causes: {},
        silences: {},
        offlineMs: 86_400_000,
        stuckMs: 86_400_000,
      };
      try {
        const before = named(calm(now));
        const missed = before.members.map((each) => ({ ...each, site: { ...each.site, missingSince: now + 2 } }));
        stage.hub.show({ ...before, members: missed, trouble, connected: new Set() });
        await page.locator(".health", { hasText: "The hub has just started" }).waitFor();
        await counts(page.locator(".map-lost"), 0);
        await stage.shot(page, "just-started", false);
      } finally {
        stage.hub.show({ trouble: undefined, connected: undefined } as object);
      }
    },
  },
];
