/** These tests ask a real hub, and follow the advice for each site that does not come to `main`. */
import { expect, test } from "vitest";
import type { PublishedVersion } from "../../../cli/git/bundle-history.ts";
import { siteDifferences, type Wanted } from "../../../cli/plan/site-differences.ts";
import { rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import type { SiteRow } from "../../../shared/contract/api/site.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { BY_ADA, ShopLab, SOAKING } from "../../hub/views/shop-lab.ts";

/** Compares the sites with the files that the hub has read, or with another `version` in them. */
function compare(lab: ShopLab, version?: string): ReturnType<typeof siteDifferences> {
  const snapshot = lab.hub.read();
  const { runs } = rolloutList(snapshot, { last: 1 });
  const wanted = [...(snapshot.rolloutFiles ?? [])].flatMap(([name, file]): Wanted[] => {
    if (file.kind !== "read") return [];
    const spec = { ...file.spec, version: version ?? file.spec.version };
    const found = snapshot.bundles.get("pos")?.get(spec.version);
    const digest = found?.kind === "accepted" ? found.digest : "";
    const published = { digest, manifest: { scope: [{ sites: {} }] } } as PublishedVersion;
    return [{ name, spec, published, isCompared: true, run: runs.find(({ rollout }) => rollout === name) }];
  });
  const sites = snapshot.members.map(({ id, labels, bundles }) => ({
    record: { id, labels, bundles } as SiteRecord,
    row: lab.row(id) as SiteRow,
  }));
  return siteDifferences(wanted, sites);
}

function differences(lab: ShopLab, version?: string): string {
  return compare(lab, version)
    .map(({ text }) => text)
    .join("\n");
}

type Situation = (lab: ShopLab) => Promise<unknown>;

const atSite = (lab: ShopLab, verb: "hold" | "revert" | "retry", site = "s-2") =>
  lab.hub.actOnSite({ site, verb, bundles: ["pos"], ...BY_ADA });
const TOLERANT = { waves: [{ name: "all", success: "50%" }], failure: { over: "50%" } };
const staged = (staging: string) => ({
  staging: { version: staging, sites: { ring: "lab" }, waves: [{ name: "all", soak: "1h" }] },
  pos: { version: "1.1.0", sites: { ring: "shop" }, after: [{ rollout: "staging" }] },
});

test.each<[string, Situation]>([
  ["a soak", (lab) => lab.release("1.1.0", SOAKING)],
  ["an approval", (lab) => lab.release("1.1.0", { waves: [{ name: "first", sites: { ring: "lab" }, approve: 1 }] })],
  ["a closed window", (lab) => lab.release("1.1.0", { windows: [{ cron: "0 0 29 2 *", for: "1m", zone: "UTC" }] })],
  ["another rollout", (lab) => lab.push(staged("1.1.0"))],
  [
    "a freeze",
    async (lab) => [
      await lab.hub.actOnFleet({ verb: "pause", until: lab.clock.now() + 3_600_000, ...BY_ADA }),
      await lab.release("1.1.0"),
    ],
  ],
  ["an offline site", async (lab) => [await lab.disconnect("s-2"), await lab.release("1.1.0", TOLERANT)]],
  ["a held site", async (lab) => [await atSite(lab, "hold"), await lab.release("1.1.0")]],
  ["a failed site", async (lab) => [lab.site("s-2").sick.add("1.1.0"), await lab.release("1.1.0", TOLERANT)]],
  [
    "a late site during the next run",
    async (lab) => {
      await lab.disconnect("s-2");
      await lab.release("1.1.0", TOLERANT);
      await lab.release("1.2.0", SOAKING);
      await lab.reconnect("s-2");
    },
  ],
])("%s is no difference", async (_name, arrange) => {
  const lab = await ShopLab.running();
  await arrange(lab);
  const site = lab.site("s-2");
  expect([site.sick.size > 0 || site.version("pos") === "1.0.0", differences(lab)]).toEqual([true, ""]);
});

test.each<[string, Situation]>([
  [
    "a paused run",
    async (lab) => {
      lab.site("s-1").applies = true;
      await lab.release("1.1.0", { waves: [{ name: "lab", sites: { ring: "lab" } }] });
      await lab.ask("pause", "pos-2");
      lab.site("s-1").applies = false;
    },
  ],
  [
    "a paused fleet",
    async (lab) => [await lab.hub.actOnFleet({ verb: "pause", ...BY_ADA }), await lab.release("1.1.0")],
  ],
  ["a pinned site", async (lab) => [await lab.release("1.1.0"), await atSite(lab, "revert"), await lab.pass(8)]],
  [
    "a skipped site",
    async (lab) => {
      await lab.release("1.1.0", { waves: [{ name: "lab", sites: { ring: "lab" }, soak: "20s" }] });
      await lab.hub.act({ run: "pos-2", verb: "skip", site: "s-2", ...BY_ADA });
      await lab.pass(30);
    },
  ],
])("%s is a difference, which its command mends", async (name, arrange) => {
  const lab = await ShopLab.running();
  await arrange(lab);
  const text = differences(lab);
  // Only a paused run fails the scheduled job. The others are decisions like a hold.
  expect(compare(lab).map(({ isDecided }) => isDecided)).toEqual([name !== "a paused run"]);
  expect([lab.site("s-2").version("pos"), text]).toEqual(["1.0.0", expect.stringMatching(/^at .*s-2.*1.1.0/)]);
  if (text.includes("`skerry fleet resume ")) await lab.hub.actOnFleet({ verb: "resume", ...BY_ADA });
  else if (text.includes("`skerry site retry s-2 ")) await atSite(lab, "retry");
  else await lab.follow(/`skerry [^`]*`/.exec(text)?.[0]);
  await lab.pass(40);
  expect([lab.site("s-2").version("pos"), differences(lab)], text).toEqual(["1.1.0", ""]);
});

test("a site that no file selects, a file that the hub has not read, and an endless `after` are differences", async () => {
  const lab = await ShopLab.running();
  expect(differences(lab, "1.1.0")).toMatch(/^at s-1, s-2, s-3, s-4, pos 1.1.0 .* no run brings it/);
  await lab.push(staged("1.2.0"));
  expect(differences(lab)).toMatch(/^at s-2, s-3, s-4, .* waits for staging, which does not get it/);
  await lab.release("1.2.0", { sites: { ring: "lab" } });
  expect(differences(lab)).toMatch(/^at s-2, s-3, s-4, pos runs without updates.*skerry bundle remove pos/);
});
