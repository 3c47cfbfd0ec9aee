/** A team that can push, and has no key of the role `site`. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { encryptEntry } from "../../../cli/features/secrets/entry-content.ts";
import { VALUES_NAMESPACE, VALUES_PATH, type ValuesFile } from "../../../cli/features/secrets/values-file.ts";
import { signSsh } from "../../../cli/sign/sign-ssh.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { sealValue } from "../../../shared/crypto/sealed-value.ts";
import { parsePrivateKey } from "../../../shared/crypto/ssh-private-key.ts";
import { boxOf } from "../../support/fleet.ts";
import { ADA, BOB, ONE_SIGNER, type ReleaseFleet } from "../release/release-fleet.ts";
import { operator, SET, secretFleet } from "./secret-fleet.ts";

const SIGN = ["secret", "sign", ...ADA];

async function push(fleet: ReleaseFleet, file: ValuesFile, signer: string): Promise<void> {
  const body = canonicalJson(file);
  const signature = signSsh(Buffer.from(body), VALUES_NAMESPACE, parsePrivateKey(fleet.read(join("..", signer))));
  await fleet.write(VALUES_PATH, body);
  await fleet.write(`${VALUES_PATH}.${signer}.sig`, signature);
  fleet.commit("tidy up");
  fleet.git("push", "--quiet");
}

test("a planted, copied or redirected value, or a planted reader, is not sealed", async () => {
  const { fleet, ada, values } = await secretFleet();
  await ada.ok([...SET, "-l", "region=north", ...ADA], "of the north");
  const file = JSON.parse(fleet.read(VALUES_PATH)) as ValuesFile;
  const [entry] = file.entries;
  if (entry?.kind !== "shared") throw new Error("there is no entry");
  const redirected = { ...file, entries: [{ ...entry, selector: {} }] };
  const copied = { ...file, entries: [entry, { ...entry, name: "BANNER" }] };
  const planted = { ...file, entries: [encryptEntry(entry, { seed: "00", value: "known" }, file.readers)] };
  for (const changed of [
    planted,
    copied,
    redirected,
    { ...file, readers: { ...file.readers, eve: boxOf("eve").recipient } },
  ]) {
    await push(fleet, changed, "eve");
    for (const command of [SIGN, [...SET, "--random", ...ADA], ["site", "label", "s-1", "a=b", ...ADA]]) {
      expect(await ada.refused(command)).toMatch(/^signature: no key of the role site has signed this/);
    }
  }
  // A ciphertext is bound to its place, also where a signature has been obtained.
  for (const changed of [copied, redirected]) {
    await push(fleet, changed, "ada");
    expect(await ada.refused(SIGN)).toContain("encrypted for another bundle, variable or selector");
  }
  expect(values()).toEqual([null, null, "of the north"]);
});

test("an older file does not bring back a former reader, and a deleted one removes no value", async () => {
  const { fleet, ada } = await secretFleet();
  await ada.ok([...SET, "--random", ...ADA]);
  await ada.ok([...(await operator(fleet, "eve").grant()), ...ADA]);
  await ada.ok(["secret", "revoke", "eve", ...ADA]);
  fleet.git("revert", "--no-edit", "HEAD");
  expect(await ada.refused([...SET, "--random", ...ADA])).toMatch(/^rollback: /);
  fleet.git("rm", "-r", "--quiet", "sealed");
  fleet.commit("tidy up");
  expect(await ada.refused(["site", "label", "s-1", "a=b", ...ADA])).toMatch(/^rollback: /);
  // The records still know of the file when the history is gone.
  fleet.git("reset", "--quiet", "--hard", fleet.git("log", "-1", "--format=%H", "--grep=^sites$").trim());
  fleet.git("checkout", "origin/main", "--", "sites");
  fleet.commit("a new history");
  fleet.git("push", "--quiet", "--force");
  expect(await ada.refused(["site", "label", "s-1", "a=b", ...ADA])).toContain("has values of a newer file");
});

test("a key that has left the role counts only for the file that was committed before", async () => {
  const { fleet, ada, values } = await secretFleet();
  await ada.ok([...SET, ...ADA], "real");
  await fleet.write("../root.yaml", ONE_SIGNER.replace("site: { keys: [ada]", "site: { keys: [bob]"));
  await ada.ok(["root", "rotate", "--from", "../root.yaml"]);
  await ada.ok(["root", "sign", ...BOB]);
  await ada.ok(["site", "sign", "sites/s-1.yaml", "sites/s-2.yaml", "sites/s-3.yaml", ...BOB]);
  fleet.commit("replace the key of the role site");
  const file = JSON.parse(fleet.read(VALUES_PATH)) as ValuesFile;
  await push(fleet, { ...file, number: 2, readers: { ...file.readers, eve: boxOf("eve").recipient } }, "ada");
  expect(await ada.refused(["secret", "sign", ...BOB])).toMatch(/^signature: /);
  fleet.git("revert", "--no-edit", "HEAD");
  await ada.ok(["secret", "sign", ...BOB]);
  await ada.ok([...SET, "--site", "s-2", ...BOB], "new");
  expect(values()).toEqual(["real", "new", "real"]);
});

test("`site sign` confirms no planted ciphertext, and seals nothing for a planted box key", async () => {
  const { fleet, ada, values } = await secretFleet();
  await ada.ok([...SET, ...ADA], "real");
  const plant = (site: string) => {
    const place = { site, bundle: "pos", name: "DB_PASSWORD" };
    const sealed = sealValue("known", place, boxOf(site).recipient, Buffer.alloc(32));
    return withSecrets({}, { number: 1, bundles: { pos: { values: { DB_PASSWORD: { entry: "", sealed } } } } });
  };
  const record = JSON.parse(fleet.read("sites/s-1.json")) as SiteRecord;
  await fleet.write("sites/s-1.json", canonicalJson({ ...record, values: plant("s-1") }));
  await fleet.write("sites/s-2.yaml", `${fleet.read("sites/s-2.yaml")}values: ${JSON.stringify(plant("s-2"))}\n`);
  await fleet.write("sites/s-3.yaml", fleet.read("sites/s-3.yaml").replace(/age1\w+/, boxOf("eve").recipient));
  fleet.commit("tidy up");
  const output = await ada.ok(["site", "sign", "sites/s-1.yaml", "sites/s-2.yaml", "sites/s-3.yaml", ...ADA]);
  await ada.ok(["publish"]);
  expect(output).toMatch(
    /s-1 loses its secret values.*\n.*s-3 loses its secret values, because it has another box key/,
  );
  expect(values()).toEqual([null, "real", null]);
});
