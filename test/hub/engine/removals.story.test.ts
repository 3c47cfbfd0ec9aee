import { expect, test } from "vitest";
import { bundleText } from "../../../cli/inspect/site-table.ts";
import { filesOfBundle, signedBundle } from "../../support/fleet.ts";
import { BY_ADA, ShopLab } from "../views/shop-lab.ts";

const WEST = { ring: "west" };
/** Version 1.4.0 removes the bundle from the west, and 1.5.0 is a later release. */
const REMOVAL = { version: "1.4.0", sites: WEST, exclusive: true };
const POS = { version: "1.1.0" };
const SOAKING_WEST = { sites: WEST, waves: [{ name: "all", soak: "1h" }] };

class RemovalLab {
  readonly lab: ShopLab;
  private records = 1;

  constructor(lab: ShopLab) {
    this.lab = lab;
  }

  /** All sites have run 1.1.0, and s-4 has then removed it. */
  static async open(pos: object = POS, removal: object = REMOVAL): Promise<RemovalLab> {
    const made = new RemovalLab(await ShopLab.running());
    const { lab } = made;
    await lab.release("1.1.0");
    await made.label("s-4", "west");
    const removing = signedBundle({ seq: 5, remove: true, scope: [{ sites: WEST }] }, []);
    lab.repository.commit("bundles/pos", filesOfBundle(removing), "1.4.0");
    lab.publish(6);
    await lab.push({ pos, gone: removal });
    expect(made.versions()).toBe("1.1.0 1.1.0 1.1.0 1.4.0");
    return made;
  }

  async label(site: string, ring: string): Promise<void> {
    this.lab.addSite(site, { ring }, [], (this.records += 1));
    await this.lab.pass(12);
  }

  versions(): string {
    return [...this.lab.sites.values()].map((site) => site.version("pos")).join(" ");
  }
}

test("later releases leave a removal alone, and a site that leaves it gets the stable version", async () => {
  const fleet = await RemovalLab.open();
  const { lab } = fleet;
  await lab.push({ pos: { version: "1.5.0" }, gone: REMOVAL });
  expect([fleet.versions(), lab.attention()]).toEqual(["1.5.0 1.5.0 1.5.0 1.4.0", []]);
  expect(lab.view("pos-3")?.left).toEqual([{ site: "s-4", why: "another rollout removes the bundle there" }]);
  await fleet.label("s-4", "shop");
  expect(fleet.versions()).toBe("1.5.0 1.5.0 1.5.0 1.5.0");
  await lab.ask("revert", "pos-3");
  expect([fleet.versions(), lab.attention()]).toEqual(["1.1.0 1.1.0 1.1.0 1.1.0", []]);
});

test("a site that leaves a removal gets a stable version with a lower number, even during a paused run", async () => {
  const fleet = await RemovalLab.open();
  const { lab } = fleet;
  await lab.hub.actOnSite({ verb: "hold", site: "s-1", ...BY_ADA });
  await lab.push({ pos: { version: "1.5.0", waves: [{ name: "lab", sites: { ring: "lab" } }] }, gone: REMOVAL });
  await lab.ask("pause", "pos-3");
  await fleet.label("s-4", "shop");
  expect(fleet.versions()).toBe("1.1.0 1.1.0 1.1.0 1.1.0");
});

test("a removal without a file ends, and takes the bundle from no further site", async () => {
  const pos = { ...POS, sites: { matchExpressions: [{ key: "ring", operator: "NotIn", values: ["west"] }] } };
  const fleet = await RemovalLab.open(pos, { version: "1.4.0", sites: WEST });
  await fleet.lab.push({ pos });
  expect(fleet.lab.fleet().rollouts).toMatchObject([{ name: "pos" }]);
  await fleet.label("s-3", "west");
  await fleet.label("s-4", "shop");
  expect(fleet.versions()).toBe("1.1.0 1.1.0 1.1.0 1.1.0");
});

test("a removal without a file keeps its sites empty until it is ended, and gets no further site", async () => {
  const fleet = await RemovalLab.open();
  const { lab } = fleet;
  await lab.push({ pos: POS });
  await fleet.label("s-3", "west");
  expect(fleet.versions()).toBe("1.1.0 1.1.0 1.1.0 1.4.0");
  expect(lab.attention()).toMatchObject([{ title: "Rollout gone has no file, but still serves 1 site" }]);
  await lab.follow(lab.attention()[0]?.next);
  expect([fleet.versions(), lab.attention()]).toEqual(["1.1.0 1.1.0 1.1.0 1.1.0", []]);
});

test("a file that takes the place of a removal has no stable version, and gives the removal to no site", async () => {
  const fleet = await RemovalLab.open();
  const { lab } = fleet;
  await lab.push({ pos: POS, west: { version: "1.5.0", exclusive: true, ...SOAKING_WEST } });
  expect(lab.fleet().rollouts).toMatchObject([{ name: "pos" }, { name: "west", stable: null }]);
  await lab.ask("revert", "west-1");
  await fleet.label("s-3", "west");
  expect(lab.site("s-3").version("pos")).toBe("1.1.0");
});

test("a removal that takes the place of a file gives that file's version to no new site", async () => {
  const lab = await ShopLab.open();
  await new RemovalLab(lab).label("s-4", "west");
  await lab.push({ west: { ...POS, sites: WEST } });
  lab.repository.commit("bundles/pos", filesOfBundle(signedBundle({ seq: 5, remove: true }, [])), "1.4.0");
  await lab.push({ gone: { version: "1.4.0", ...SOAKING_WEST } });
  await lab.ask("pause", "gone-1");
  lab.addSite("s-5", WEST);
  await lab.pass(12);
  expect(["s-4", "s-5"].map((site) => lab.site(site).version("pos"))).toEqual(["1.4.0", undefined]);
});

test("a site does not get the stable version back while the removal of its own rollout is paused", async () => {
  const lab = await ShopLab.running();
  lab.repository.commit("bundles/pos", filesOfBundle(signedBundle({ seq: 5, remove: true }, [])), "1.4.0");
  await lab.release("1.4.0", { waves: [{ name: "lab", sites: { ring: "lab" }, soak: "1h" }] });
  await lab.ask("pause", "pos-2");
  expect(lab.site("s-1").version("pos")).toBe("1.4.0");
});

test("a site that had left a removal before the hub's upgrade gets the bundle only after a resume", async () => {
  const fleet = await RemovalLab.open();
  const { lab } = fleet;
  // The hold keeps the site on the removal, as a hub of 0.6.0 did.
  await lab.hub.actOnSite({ verb: "hold", site: "s-4", ...BY_ADA });
  await fleet.label("s-4", "shop");
  await lab.kill();
  lab.changeStore("UPDATE meta SET unconverted = 2");
  await lab.start();
  await lab.hub.actOnSite({ verb: "release", site: "s-4", ...BY_ADA });
  await lab.pass(8);
  expect(fleet.versions()).toBe("1.1.0 1.1.0 1.1.0 1.4.0");
  expect(lab.attention()).toMatchObject([{ reason: expect.stringMatching(/^s-4: lacks the bundle pos .* upgraded/) }]);
  await lab.follow(lab.attention()[0]?.next);
  expect(fleet.versions()).toBe("1.1.0 1.1.0 1.1.0 1.1.0");
});

test("the lists of sites never show a removal as a version", async () => {
  const fleet = await RemovalLab.open();
  const { lab } = fleet;
  const shown = (id: string) => lab.row(id)?.bundles.map((bundle) => [bundleText(bundle), bundle.why]);
  lab.site("s-3").waits = true;
  await fleet.label("s-3", "west");
  expect(shown("s-3")).toEqual([["pos 1.1.0 -> removal", expect.stringContaining("the removal")]]);
  lab.site("s-4").waits = true;
  await fleet.label("s-4", "shop");
  expect(shown("s-4")).toEqual([["pos removal -> 1.1.0", expect.not.stringContaining("1.4.0")]]);
});
