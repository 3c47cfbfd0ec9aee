import { expect, test } from "vitest";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { revertWarnings } from "../../../shared/texts/verb-effect.ts";
import { line, signedFiles, signedSite } from "../../support/fleet.ts";
import { siteKey } from "../engine/hub-lab.ts";
import { BY_ADA, ShopLab } from "./shop-lab.ts";

/** Gives s-2 the site record with this number, which has a new password. */
async function rotatePassword(lab: ShopLab, number: number): Promise<void> {
  const password = { entry: `entry-${number}`, sealed: `password ${number}` };
  const values = withSecrets({}, { number, bundles: { pos: { values: { DB_PASSWORD: password } } } });
  const record = { id: "s-2", number, labels: { ring: "shop" }, bundles: ["pos"], values };
  const document = signedSite({ ...record, reportKeys: [line(siteKey("s-2"))] });
  lab.repository.add(recordBranch(sha256Hex(Buffer.from("s-2"))), signedFiles("sites/s-2.json", document), "rotate");
  await lab.pass(8);
}

function warningsOf(lab: ShopLab, run: string): string[] {
  return revertWarnings(lab.hub.previewRollback(run) ?? {});
}

test("a revert says beforehand that it takes back a password that came with the version", async () => {
  const lab = await ShopLab.running();
  await rotatePassword(lab, 2);
  await lab.release("1.1.0");
  expect(warningsOf(lab, "pos-2")).toEqual([expect.stringMatching(/gives 1 site .* the old password comes back/)]);
  const answer = await lab.hub.actOnSite({ verb: "revert", site: "s-2", bundles: ["pos"], ...BY_ADA });
  expect(answer).toContain("may have an old password");
});

test("a revert has no such warning if the previous version had the password, or no site has it yet", async () => {
  const lab = await ShopLab.running();
  await rotatePassword(lab, 2);
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  expect(warningsOf(lab, "pos-3")).toEqual([]);
  await rotatePassword(lab, 3);
  expect(warningsOf(lab, "pos-3")).toEqual([]);
});
