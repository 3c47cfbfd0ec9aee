import { expect, test } from "vitest";
import { HubLab } from "./hub-lab.ts";

const SITES = 80;
const ON_THE_WAY = 35;

test("a pause takes back the assignments that have not left, and a resume sends them", async () => {
  const lab = new HubLab();
  try {
    for (let site = 1; site <= SITES; site += 1) lab.addSite(`s-${site}`, { ring: "lab" });
    lab.publish(1);
    await lab.start();
    await lab.pass(2);
    const begun = new Set<string>();
    const { promise: network, resolve: networkIsBack } = Promise.withResolvers<void>();
    lab.acknowledge = (site) => {
      if (site.version("pos") !== undefined) begun.add(site.id);
      return network;
    };
    lab.deploy("kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: []\n");
    lab.clock.advance(5_000);
    for (let turn = 0; begun.size < ON_THE_WAY && turn < 1_000; turn += 1) await lab.settle();
    await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "wait" });
    networkIsBack();
    await lab.pass(5);
    expect(begun.size).toBe(ON_THE_WAY);

    await lab.hub.act({ run: "pos-1", verb: "resume", who: "ada", reason: "go on" });
    await lab.pass(5);
    expect(begun.size).toBe(SITES);
  } finally {
    await lab.end();
  }
});

test("a site whose report is on its way keeps the version that it has begun", async () => {
  const lab = new HubLab();
  try {
    lab.addSite("s-1", { ring: "lab" });
    lab.publish(1);
    await lab.start();
    await lab.pass(2);
    lab.deploy("kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: []\n");
    const site = lab.site("s-1");
    for (let second = 0; second < 100 && site.version("pos") === undefined; second += 1) {
      lab.clock.advance(1_000);
      await lab.settle();
    }
    const reported = site.report();
    await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "wait" });
    await reported;
    await lab.pass(5);
    expect(site.version("pos")).toBe("1.0.0");
  } finally {
    await lab.end();
  }
});
