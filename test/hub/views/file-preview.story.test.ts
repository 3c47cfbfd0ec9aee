/** The shops have skipped 1.1.0, which only the lab has run. */
import { expect, test } from "vitest";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";

const CLOSED = { windows: [{ cron: "0 0 29 2 *", for: "1m", zone: "UTC" }] };

function draftOf(version: string, settings: object = {}) {
  const bytes = Buffer.from(
    JSON.stringify({ kind: "Rollout/v1", bundle: "pos", version, sites: {}, waves: [], ...settings }),
  );
  return { name: "pos", sha256: sha256Hex(bytes), ...openRolloutFile(bytes, "rollouts/pos.yaml") };
}

test.each<[string, (lab: ShopLab) => unknown, object, string]>([
  ["an open window", () => {}, {}, "1.1.0"],
  ["a closed window", () => {}, CLOSED, "1.0.0"],
  ["a soak", () => {}, SOAKING, "1.0.0"],
  ["a paused fleet", (lab) => lab.hub.actOnFleet({ verb: "pause", ...BY_ADA }), {}, "1.0.0"],
  ["a freeze", (lab) => lab.hub.actOnFleet({ verb: "pause", until: lab.clock.now() + 9e6, ...BY_ADA }), {}, "1.0.0"],
  ["a hold", (lab) => lab.hub.actOnSite({ site: "s-2", verb: "hold", bundles: ["pos"], ...BY_ADA }), {}, "1.2.0"],
])(
  "with %s, the preview of a step back names what each site then runs",
  async (_name, arrange, settings, atSkipper) => {
    const lab = await ShopLab.running();
    await lab.release("1.1.0", SOAKING);
    await lab.release("1.2.0");
    const running = () => Object.fromEntries([...lab.sites].map(([id, site]) => [id, site.version("pos")]));
    expect(new Set(Object.values(running()))).toEqual(new Set(["1.2.0"]));
    await arrange(lab);
    const before = lab.hub.read();
    const { groups } = lab.hub.previewFile(draftOf("1.1.0", settings));
    expect(lab.hub.read()).toEqual(before);
    await lab.release("1.1.0", settings);
    const named = Object.fromEntries(groups.flatMap(({ sites, version }) => sites.map((id) => [id, version])));
    expect([named, named["s-2"]]).toEqual([running(), atSkipper]);
  },
);

test("the preview of a file says why it would start no run, and needs a role for all sites", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.ask("revert", "pos-2");
  await lab.release("1.2.0");
  const preview = (limits: object) =>
    limitedHub(lab.hub, [{ roles: ["viewer"], ...limits }]).previewFile(draftOf("1.1.0"));
  expect(preview({ bundles: ["pos"] })).toMatchObject({
    refused: expect.stringContaining("starts no run"),
    groups: [{ version: "1.0.0", moves: true, sites: [...lab.sites.keys()] }],
  });
  for (const limits of [{ bundles: ["menu"] }, { sites: { ring: "lab" } }])
    expect(() => preview(limits)).toThrow("needs a role");
});

test.each<[string, object]>([
  ["an open window", {}],
  ["a closed window", CLOSED],
  ["a soak", SOAKING],
])("with %s, a restart of the hub does not change the preview of a step back", async (_name, settings) => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.release("1.2.0");
  const previews = () => ["1.0.0", "1.1.0"].map((version) => lab.hub.previewFile(draftOf(version, settings)));
  const before = previews();
  await lab.kill();
  lab.beforeStart = async () => expect(previews).toThrow("has not read the fleet repository");
  await lab.start();
  expect(previews()).toEqual(before);
  await lab.pass(8);
  expect(previews()).toEqual(before);
});
