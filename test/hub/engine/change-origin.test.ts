import { expect, test } from "vitest";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { SETTINGS } from "../rollout/tables/vocabulary.ts";
import { BY_ADA, ShopLab, SOAKING } from "../views/shop-lab.ts";

const BOB = { commit: "b0b0b0b0b0", name: "Bob", email: "bob@example.com" };
const BY_BOB = { who: expect.stringMatching(/^Bob/), commit: BOB.commit };

/** Lets s-1 say that it begins to apply this version, and reads the stored event. */
async function originOfUpdate(lab: ShopLab, version: string, words = "assigned") {
  const found = lab.hub.read().bundles.get("pos")?.get(version);
  const [at, digest] = [
    formatTimestamp(lab.clock.now()),
    shortenDigest(found?.kind === "accepted" ? found.digest : ""),
  ];
  await lab.site("s-1").event({ number: 1, at, kind: "applying", bundle: "pos", digest, words });
  const [stored] = await lab.hub.events({ site: "s-1", limit: 1 });
  return stored?.event.origin;
}

test("a second attempt names the person who retried the run", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0", SOAKING);
  lab.site("s-1").sick.clear();
  await lab.ask("retry", "pos-2");
  expect(await originOfUpdate(lab, "1.1.0", "retry")).toEqual({ kind: "retry", run: "pos-2", who: "ada" });
});

test("a rollback that is reported after the next release still names its revert", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.ask("revert", "pos-2");
  await lab.release("1.2.0");
  expect(await originOfUpdate(lab, "1.0.0")).toEqual({ kind: "revert", run: "pos-2", ...BY_ADA });
});

test("an automatic rollback names the failures, but no person and no other site", async () => {
  const lab = await ShopLab.running();
  for (const id of ["s-2", "s-3", "s-4"]) lab.site(id).sick.add("1.1.0");
  await lab.release("1.1.0", SETTINGS["revertAll"]);
  const origin = await originOfUpdate(lab, "1.0.0");
  expect(origin).toEqual({ kind: "failures", run: "pos-2", reason: expect.stringContaining("failed") });
  expect(origin?.reason).not.toMatch(/s-\d/);
});

test("a rollback names the author who took the file back during a run", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  lab.repository.changed.set("rollouts/pos.yaml", BOB);
  await lab.release("1.0.0", { sites: { ring: "shop" } });
  expect(await originOfUpdate(lab, "1.0.0")).toEqual({ kind: "step-back", run: "pos-2", ...BY_BOB });
});

test("a step back to a stopped version starts no run, and still names its author", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.ask("revert", "pos-2");
  await lab.release("1.2.0", SOAKING);
  lab.repository.changed.set("rollouts/pos.yaml", BOB);
  await lab.release("1.1.0", SOAKING);
  expect(lab.view("pos-4")).toBeUndefined();
  expect(await originOfUpdate(lab, "1.0.0")).toEqual({ kind: "step-back", run: "pos-3", ...BY_BOB });
});
