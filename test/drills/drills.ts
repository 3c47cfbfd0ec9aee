import { type DrillFleet, SAFE_FILE } from "./drill-fleet.ts";
import { type Damage, type DrillSite, setDamage } from "./drill-site.ts";

export interface Result {
  reached: "no site" | "first wave" | "second wave" | "all waves";
  back: "not needed" | "by themselves" | "by a revert" | "by a removal" | "by a visit";
  isNamed: boolean;
}

export interface Drill {
  name: string;
  change(fleet: DrillFleet): unknown;
  /** Plays what the change does at a site that has held it for so long. Without it, that is -1. */
  effect?(site: DrillSite, seconds: number): unknown;
  expected: Result;
  /** The status names the change if `skerry fleet status` matches this. */
  namedBy: RegExp;
}

const TWO = ["s-1", "s-2"];
const LAB = [...TWO, "s-3", "s-4", "s-5"];

function breaks(
  damage: Damage,
  { after = 0, at }: { after?: number; at?: readonly string[] } = {},
): NonNullable<Drill["effect"]> {
  return (site, seconds) => setDamage(site, damage, seconds >= after && (at?.includes(site.id) ?? true));
}

export const DRILLS: readonly Drill[] = [
  {
    name: "Crashes at its start",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("pos"),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Has a bad value",
    change: (fleet) => fleet.name("pos", "1.0.0", { ...SAFE_FILE, values: { MODE: "bad" } }),
    effect: breaks("pos"),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /pos 1.0.0 is paused/,
  },
  {
    name: "Has a bad secret",
    change: (fleet) => {
      fleet.setPassword("bad");
      fleet.name("pos", "1.0.0", SAFE_FILE);
    },
    effect: breaks("pos"),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /pos 1.0.0 is paused/,
  },
  {
    name: "Switches on a bad overlay by a label",
    change: (fleet) => {
      fleet.signRecords(({ labels }) => ({ labels: { ...labels, layout: "pos" } }));
      fleet.name("pos", "1.0.0", SAFE_FILE);
    },
    effect: breaks("pos"),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /pos 1.0.0 is paused/,
  },
  {
    name: "Fails while another rollout has it",
    change: (fleet) => {
      const only = (ring: string) => ({
        ...SAFE_FILE,
        sites: { ring },
        waves: [{ name: "first", take: 2, soak: "7m" }],
      });
      fleet.release("pos", {}, only("lab"));
      fleet.name("pos", "2.0.0", only("shop"), "pos-shops");
    },
    effect: breaks("pos", { at: LAB }),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /pos 2.0.0 is paused in rollout pos-shops/,
  },
  {
    name: "Fails later, during the soak",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("pos", { after: 150 }),
    expected: { reached: "first wave", back: "by a revert", isNamed: true },
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Cuts the link, with the `hub` check",
    change: (fleet) => fleet.release("dns", { hasHubCheck: true }),
    effect: breaks("link", { after: 10 }),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /check link/,
  },
  {
    name: "The same at two sites",
    change: (fleet) => fleet.release("dns", { hasHubCheck: true }),
    effect: breaks("link", { after: 10, at: TWO }),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /check link/,
  },
  {
    name: "The same, as its object is written",
    change: (fleet) => fleet.release("dns", { hasHubCheck: true }),
    effect: breaks("link", { at: TWO }),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /check link/,
  },
  {
    name: "The same, next to a good release",
    change: (fleet) => {
      fleet.release("pos", { mode: "good" });
      fleet.release("dns", { hasHubCheck: true });
    },
    effect: breaks("link", { after: 10 }),
    expected: { reached: "first wave", back: "by themselves", isNamed: true },
    namedBy: /^(?!.*pos 2.0.0 is paused).*dns 2.0.0 is paused/,
  },
  {
    name: "Breaks another bundle, as wrong DNS does",
    change: (fleet) => fleet.release("dns"),
    effect: breaks("pos"),
    expected: { reached: "first wave", back: "by a revert", isNamed: true },
    namedBy: /dns 2.0.0 may harm another bundle.*pos has been unhealthy/,
  },
  {
    name: "Breaks a bundle that is released with it",
    change: (fleet) => {
      fleet.release("pos", { mode: "good" });
      fleet.release("dns");
    },
    effect: breaks("pos"),
    expected: { reached: "first wave", back: "by a revert", isNamed: true },
    namedBy: /dns 2.0.0 may harm another bundle.*pos has been unhealthy/,
  },
  {
    name: "Drops the only Deployment",
    change: (fleet) => fleet.release("pos", { isEmpty: true }),
    expected: { reached: "first wave", back: "by a revert", isNamed: true },
    namedBy: /has no Pods/,
  },
  {
    name: "Empties all applications through a shared template",
    change: (fleet) => {
      for (const bundle of ["pos", "dns"]) fleet.release(bundle, { isEmpty: true });
    },
    expected: { reached: "first wave", back: "by a revert", isNamed: true },
    namedBy: /has no Pods.*has no Pods/,
  },
  {
    name: "Reboots two sites again and again",
    change: (fleet) => fleet.release("pos"),
    effect: (site, seconds) => TWO.includes(site.id) && setDamage(site, "machine", seconds % 120 >= 110),
    expected: { reached: "first wave", back: "by a revert", isNamed: true },
    namedBy: /2 sites keep restarting/,
  },
  {
    name: "Meets a first wave that is mostly offline",
    change: (fleet) => {
      for (const site of fleet.sites.slice(1, 5)) site.setLink(false);
      fleet.release("pos");
    },
    expected: { reached: "first wave", back: "not needed", isNamed: true },
    namedBy: /waits for offline or held sites/,
  },
  {
    name: "Selects no site",
    change: (fleet) => fleet.release("pos", {}, { sites: { ring: "lap" } }),
    expected: { reached: "no site", back: "not needed", isNamed: true },
    namedBy: /matches no site/,
  },
  {
    name: "Takes the bundle out of all site records",
    change: (fleet) => {
      fleet.signRecords(() => ({ bundles: ["dns"] }));
      fleet.name("pos", "1.0.0", SAFE_FILE);
    },
    expected: { reached: "no site", back: "not needed", isNamed: true },
    namedBy: /may have the bundle pos/,
  },
  {
    name: "Fails on a rare model that the lab lacks",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("pos", { at: ["s-9"] }),
    expected: { reached: "second wave", back: "by themselves", isNamed: true },
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Crashes, and its commit writes `waves: []`",
    change: (fleet) => fleet.release("pos", {}, {}),
    effect: breaks("pos"),
    expected: { reached: "all waves", back: "by themselves", isNamed: true },
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Cuts the link, without the `hub` check",
    change: (fleet) => fleet.release("dns"),
    effect: breaks("link", { at: TWO }),
    expected: { reached: "first wave", back: "by a visit", isNamed: true },
    namedBy: /dns 2.0.0 waits for sites that have fallen silent/,
  },
  {
    name: "Cuts the link only after `holdFor`",
    change: (fleet) => fleet.release("dns", { hasHubCheck: true }),
    effect: breaks("link", { after: 150, at: TWO }),
    expected: { reached: "first wave", back: "by a visit", isNamed: true },
    namedBy: /dns 2.0.0 waits for sites that have fallen silent/,
  },
  {
    name: "Overloads the API server",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("api", { after: 10 }),
    expected: { reached: "first wave", back: "by a visit", isNamed: true },
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Kills two machines during the soak",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("machine", { after: 150, at: TWO }),
    expected: { reached: "first wave", back: "by a visit", isNamed: true },
    namedBy: /pos 2.0.0 waits for sites that have fallen silent/,
  },
  {
    name: "Kills the first wave after it has passed",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("machine", { after: 570, at: LAB }),
    expected: { reached: "second wave", back: "by a visit", isNamed: true },
    namedBy: /pos 2.0.0 waits for sites that have fallen silent/,
  },
  {
    name: "Removes the bundle by mistake",
    change: (fleet) => fleet.release("pos", { removes: true }),
    expected: { reached: "all waves", back: "by a revert", isNamed: false },
    namedBy: /is paused/,
  },
  {
    name: "Fails only on a later date",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("pos", { after: 1200 }),
    expected: { reached: "all waves", back: "by a revert", isNamed: true },
    namedBy: /pos is unhealthy/,
  },
  {
    name: "Gives wrong results that no check notices",
    change: (fleet) => fleet.release("pos"),
    effect: breaks("results"),
    expected: { reached: "all waves", back: "by a revert", isNamed: false },
    namedBy: /is paused|unhealthy/,
  },
];
