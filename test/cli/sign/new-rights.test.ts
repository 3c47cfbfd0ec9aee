import { expect, onTestFinished, test } from "vitest";
import { rbacFor } from "../../../agent/rights/rbac-rules.ts";
import { describeNewRights } from "../../../cli/sign/new-rights.ts";
import type { Delegation, RootDocument } from "../../../shared/contract/documents/root.ts";
import { rootDocument } from "../../support/fleet.ts";
import { fleetFixture, ROOT_YAML } from "../fleet-fixture.ts";

const delegation = (pattern: string, namespaces: string[], kinds = ["*"]): Delegation => {
  return { pattern, keys: ["pos"], threshold: 1, epoch: 1, namespaces, kinds };
};
const POS = delegation("pos", ["shop"]);
const root = (bundles: Delegation[], rights?: "follow"): RootDocument =>
  rootDocument({ bundles, ...(rights && { rights }) });
const SITES = [
  { id: "s-1", bundles: ["*"] },
  { id: "s-2", bundles: ["pos"] },
  { id: "s-3", bundles: ["*"], retired: true },
];

test("it names the sites that may run the bundle, or all of them while no record names a new one", () => {
  const next = root([POS, delegation("signage", ["signs"])]);
  expect(describeNewRights([root([POS])], next, SITES)).toEqual([
    "signage: 1 site would lack rights for it: s-1",
    expect.stringContaining("`skerry-agent install` again at these sites"),
  ]);
  expect(describeNewRights([root([POS])], next, SITES.slice(1))[0]).toBe(
    "signage: 1 site would lack rights for it, if their records name it: s-2",
  );
});

test("sites lack nothing only if every root since the first lets their agents follow", () => {
  const next = root([delegation("pos", ["shop", "pay"])], "follow");
  const follows = root([POS], "follow");
  expect(describeNewRights([follows], next, SITES)[0]).toBe(
    "pos: the agents at 2 sites grant themselves its new rights",
  );
  expect(describeNewRights([root([POS]), follows], next, SITES)[0]).toBe(
    "pos: 2 sites would lack rights for it: s-1 s-2",
  );
});

test.each([
  [POS, delegation("pay", ["shop"]), false],
  [POS, delegation("pay", ["shop"], ["Deployment.apps", "ConfigMap", "Namespace", "*.batch"]), false],
  [delegation("pos", ["shop-*"]), delegation("pay", ["pay"]), false],
  [POS, delegation("pay", ["shop-*"]), true],
  [POS, delegation("pay", ["shop"], ["Till.example.com"]), true],
  [POS, delegation("pay", ["shop"], ["Role.rbac.authorization.k8s.io"]), true],
  [POS, delegation("pay", [], ["StorageClass.storage.k8s.io"]), true],
  [delegation("pos", ["shop"], ["ConfigMap"]), delegation("pay", ["shop"]), true],
])("it agrees with the rights that the agent gets: %o, then %o", (before, added, isNew) => {
  const notes = describeNewRights([root([before])], root([before, added]), SITES.slice(0, 1));
  expect(notes.length > 0).toBe(isNew);
  // With a pattern of namespaces, the agent has more rights than the new Role would give.
  if (before.namespaces[0]?.endsWith("*")) return;
  const rights = (...all: Delegation[]) => JSON.stringify(rbacFor(all, []).objects);
  expect(rights(before, added) !== rights(before)).toBe(isNew);
});

test("`root rotate` prints them apart from the path of the root", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
  await fleet.write("../root.yaml", ROOT_YAML.replace("[shop]", "[shop, signs]"));
  const { code, out, err } = await fleet.skerry("root", "rotate", "--from", "../root.yaml");
  expect([code, out]).toEqual([0, [`${fleet.folder}/root/2.json`]]);
  expect(err[0]).toBe("rights: pos: 1 site would lack rights for it: s-0017");
});
