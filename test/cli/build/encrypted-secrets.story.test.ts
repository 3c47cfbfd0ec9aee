import { createCipheriv, createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { decryptSops } from "../../../agent/features/secrets/sops.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { ageDecrypt } from "../../../shared/crypto/age-file.ts";
import { parseAgeIdentity } from "../../../shared/crypto/age-key.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { leafValues } from "../../../shared/kubernetes/sops-secret.ts";
import { box } from "../../support/secrets.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture, SITE_YAML } from "../fleet-fixture.ts";
import { fakePath } from "./fake-path.ts";

const GOLDEN = new URL("../../golden/sops/", import.meta.url);
const golden = (name: string) => readFileSync(new URL(name, GOLDEN), "utf8");
const SEALED = golden("one-group.sops.yaml");
const FILE = "bundles/pos/secrets/db.sops.yaml";

let fleet: FleetFixture;
beforeEach(async () => {
  fleet = await fleetFixture();
});
afterEach(() => fleet.remove());

async function build(secret: string, more = "") {
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}secrets: [secrets/*.sops.yaml]\n${more}`);
  await fleet.write(FILE, secret);
  fleet.commit("a secret");
  return fleet.skerry("bundle", "build", "bundles/pos");
}

const built = (path: string) => readFile(join(fleet.folder, ".skerry/pos/1.4.2", path), "utf8");

describe("a bundle with a Secret that sops encrypted", () => {
  it("contains the encrypted Secret, and a site can decrypt it", async () => {
    expect(await build(SEALED)).toMatchObject({ code: 0, err: [] });
    const manifest = JSON.parse(await built("bundle.json")) as BundleManifest;
    expect(manifest.secrets).toEqual(["secrets/db.sops.json"]);
    expect(manifest.files.map(({ path }) => path)).toContain("secrets/db.sops.json");
    const text = await built("files/secrets/db.sops.json");
    expect(text).not.toContain("hunter2");
    const groups = new Map([["north", parseAgeIdentity(golden("north.key"))]]);
    expect(decryptSops(JSON.parse(text) as KubeObject, groups, "db")).toEqual(JSON.parse(golden("one-group.json")));
  });

  it("contains the Secret once if it is both listed and among the manifests", async () => {
    await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}secrets: [manifests/*.sops.yaml]\n`);
    await fleet.write("bundles/pos/manifests/db.sops.yaml", SEALED);
    fleet.commit("a secret");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [] });
    expect(JSON.parse(await built("bundle.json")).secrets).toEqual(["manifests/db.sops.json"]);
  });

  it("checks the readable parts of the Secret", async () => {
    const check = `checks: [{ cel: "object.kind != 'Secret' || object.data.password.startsWith('sealed:')", message: sealed }]\n`;
    expect(await build(SEALED, check)).toMatchObject({ code: 0 });
    const { code, err } = await build(SEALED.replace("namespace: shop", "namespace: kube-system"));
    expect([code, err.join()]).toEqual([1, expect.stringMatching(/privilege: .*kube-system.*db\.sops\.yaml/)]);
  });

  it.each<[string, string, string, RegExp]>([
    ["nothing encrypted", SEALED.replace(/\nsops:[^]*/, "\n"), "schema", /not encrypted.*db\.sops\.yaml:1/],
    ["an encrypted name", golden("everything.sops.yaml"), "schema", /encrypted-regex/],
    ["another kind", SEALED.replace("kind: Secret", "kind: ConfigMap"), "schema", /must hold a v1 Secret/],
    ["numbers", golden("numbers.sops.yaml"), "schema", /not int .*quote the value/],
    [
      "an unencrypted value",
      SEALED.replace(/password: .*/, "password: aHVudGVyMg=="),
      "unsupported",
      /the Secret is not encrypted.* shop\/db\)/,
    ],
    ["text that SOPS reads differently", SEALED.replace("app: till", "app: yes"), "schema", /MAC would be wrong/],
    [
      "more than 1.5 MiB",
      SEALED.replace("app: till", `app: ${"a".repeat(1536 * 1024)}`),
      "too-large",
      /at most 1572864.*db\.sops\.yaml/,
    ],
    ["two Secrets in one file", `${SEALED}---\n${SEALED}`, "schema", /one Secret/],
    ["a number for a key", SEALED.replace("password:", '"1":'), "schema", /the key 1 is a number/],
    [
      "no group as recipient",
      SEALED.replace(/recipient: .*/, "recipient: ssh-ed25519 AAAA"),
      "key",
      /age key of a group/,
    ],
  ])("is refused with %s", async (_title, text, code, words) => {
    const { code: exit, out, err } = await build(text);
    expect([exit, out]).toEqual([1, []]);
    expect(err[0]).toMatch(new RegExp(`^(error: )?${code}: `));
    expect(err[0]).toMatch(words);
    expect(err.join("\n")).not.toMatch(/hunter2|aHVudGVyMg/);
  });

  it("shows changed values without the ciphertext", async () => {
    await build(SEALED);
    await fleet.write(
      "bundles/pos/bundle.yaml",
      `${BUNDLE_YAML.replace("1.4.2", "1.4.3")}secrets: [secrets/*.sops.yaml]\n`,
    );
    await fleet.write(FILE, golden("two-groups.sops.yaml"));
    fleet.commit("another password");
    await fleet.skerry("bundle", "build", "bundles/pos");
    const { out } = await fleet.skerry("bundle", "diff", "pos@1.4.2", "pos@1.4.3");
    expect(out).toContainEqual("    /data/password changes");
    expect(out.join("\n")).not.toMatch(/ENC\[|sops\//);
  });

  it("may have unencrypted values if plainSecrets allows them, with a warning", async () => {
    const { code, err } = await build(golden("suffix-in-the-clear.sops.yaml"), "plainSecrets: [shop/db]\n");
    expect([code, err]).toEqual([
      0,
      [expect.stringMatching(/db\.sops\.yaml:\d+: this value of an encrypted Secret is not encrypted/)],
    ]);
  });
});

describe("a Secret among the resources of a kustomization", () => {
  const groups = new Map([["north", parseAgeIdentity(golden("north.key"))]]);
  const KUSTOMIZATION = "bundles/pos/kustomization.yaml";

  /** Builds a kustomization of this file. `rendered` is the output of kustomize. */
  async function buildResource(sealed: string, rendered: string) {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace(/content: .*/, "content: { kustomize: . }"));
    await fleet.write(KUSTOMIZATION, "namespace: shop\nresources: [secrets/db.sops.yaml]\n");
    await fleet.write(FILE, sealed);
    await fleet.write("bundles/pos/rendered.txt", rendered);
    fleet.commit("a secret");
    const tools = await fakePath(fleet.base);
    await tools.put("kustomize", `if [ "$1" = version ]; then echo v5.8.2; exit; fi\n/bin/cat "$2/rendered.txt"`);
    const result = await fleet.skerry("bundle", "build", "bundles/pos");
    vi.unstubAllEnvs();
    return result;
  }
  const opened = async () => {
    const manifest = JSON.parse(await built("bundle.json")) as BundleManifest;
    expect(manifest.secrets).toEqual(["secrets/db.sops.json"]);
    const file = JSON.parse(await built("files/secrets/db.sops.json")) as KubeObject;
    return { minAgent: manifest.minAgent, object: decryptSops(file, groups, "db") };
  };

  it("stays encrypted, and a site can decrypt it", async () => {
    expect(await buildResource(SEALED, SEALED)).toMatchObject({ code: 0, err: [] });
    expect(await opened()).toEqual({ minAgent: undefined, object: JSON.parse(golden("one-group.json")) });
  });

  it("may get its namespace from kustomize, and then needs a newer agent", async () => {
    const plain = JSON.parse(golden("one-group.json")) as KubeObject;
    const { namespace: _, ...metadata } = plain.metadata;
    const written = withMacOf({ ...plain, metadata }, SEALED.replace(/ +namespace: shop\n/, ""));
    const placed = written.replace("metadata:\n", "metadata:\n    namespace: shop\n");
    expect(await buildResource(written, placed)).toMatchObject({ code: 0, err: [] });
    expect(await opened()).toEqual({ minAgent: "0.2.0", object: plain });
  });

  it("may get any metadata if the MAC covers only encrypted values", async () => {
    const written = golden("mac-only-encrypted.sops.yaml");
    expect(await buildResource(written, written.replace("app: till", "app: desk"))).toMatchObject({ code: 0, err: [] });
    const { minAgent, object } = await opened();
    expect([minAgent, object.metadata["labels"]]).toEqual([undefined, { app: "desk" }]);
  });

  it("is refused if no committed file has its MAC", async () => {
    const { code, err } = await buildResource(SEALED, golden("two-groups.sops.yaml"));
    expect([code, err]).toEqual([1, [expect.stringContaining("no committed file has the SOPS MAC")]]);
  });

  it("is refused after a change that the MAC does not allow", async () => {
    const { code, err } = await buildResource(SEALED, SEALED.replace("app: till", "app: desk"));
    expect([code, err]).toEqual([
      1,
      [expect.stringMatching(/^schema: the build changes metadata\.labels, .*db.*; make the change with `sops edit`/)],
    ]);
  });

  /** A file with the MAC that `sops` gives to this object (`openSops` has how it counts). */
  function withMacOf(plain: KubeObject, sealed: string): string {
    const enc = /enc: \|\n([^]*?-----END AGE ENCRYPTED FILE-----)/.exec(sealed)?.[1]?.replaceAll(/^ +/gm, "") ?? "";
    const time = /lastmodified: "(.*)"/.exec(sealed)?.[1] ?? "";
    const mac = createHash("sha512");
    for (const [, value] of leafValues(plain)) mac.update(value === false ? "False" : String(value));
    const cipher = createCipheriv("aes-256-gcm", ageDecrypt(enc, [...groups.values()]), Buffer.alloc(32, 1));
    cipher.setAAD(Buffer.from(time));
    const data = Buffer.concat([cipher.update(mac.digest("hex").toUpperCase()), cipher.final()]);
    const parts = [data, Buffer.alloc(32, 1), cipher.getAuthTag()].map((part) => part.toString("base64"));
    return sealed.replace(/mac: .*/, `mac: ENC[AES256_GCM,data:${parts[0]},iv:${parts[1]},tag:${parts[2]},type:str]`);
  }
});

describe("a site record with groups", () => {
  const draft = (more: string) => writeFile(join(fleet.base, "site.yaml"), `${SITE_YAML}${more}`);
  const sign = (...more: string[]) => fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada", ...more);
  const record = async () => JSON.parse(await readFile(join(fleet.folder, "sites/s-0017.json"), "utf8")) as SiteRecord;
  const given = (name: string) => ["--group-key", `${name}=../${name}.key`];

  beforeEach(async () => {
    for (const name of ["north", "stores"]) await writeFile(join(fleet.base, `${name}.key`), golden(`${name}.key`));
  });

  it("has the encrypted key of each group", async () => {
    await draft(`box: ${box.recipient}\ngroups: [north, stores]\n`);
    expect(await sign(...given("north"), ...given("stores"))).toMatchObject({ code: 0 });
    const { groups } = await record();
    for (const name of ["north", "stores"]) {
      const opened = parseAgeIdentity(ageDecrypt(groups[name] ?? "", [box]).toString());
      expect(opened).toEqual(parseAgeIdentity(golden(`${name}.key`)));
    }
    expect(JSON.stringify(await record())).not.toContain("AGE-SECRET-KEY");
  });

  it("keeps its encrypted keys, so that a second signer does not need the group keys", async () => {
    await draft(`box: ${box.recipient}\ngroups: [north]\n`);
    await sign(...given("north"));
    const first = await record();
    expect(await sign()).toMatchObject({ code: 0 });
    expect(await record()).toEqual(first);
    await draft(`box: ${box.recipient}\ngroups: [north, stores]\n`);
    expect(await sign(...given("stores"))).toMatchObject({ code: 0 });
    expect(await record()).toMatchObject({ number: 2, groups: { north: first.groups["north"] } });
  });

  it.each<[string, string, string[], RegExp]>([
    ["no box", "groups: [north]\n", ["--group-key", "north=../north.key"], /schema: a site with groups needs `box`/],
    [
      "no key",
      `box: ${box.recipient}\ngroups: [north]\n`,
      [],
      /usage: the key of the group north is missing.*--group-key north=FILE/,
    ],
    [
      "an unused key",
      `box: ${box.recipient}\n`,
      ["--group-key", "north=../north.key"],
      /usage: --group-key names the group north/,
    ],
    ["an invalid key file", `box: ${box.recipient}\ngroups: [north]\n`, ["--group-key", "north=../ada"], /\.\.\/ada/],
    [
      "no file name",
      `box: ${box.recipient}\ngroups: [north]\n`,
      ["--group-key", "north"],
      /usage: --group-key north is not/,
    ],
  ])("is refused with %s", async (_title, more, flags, words) => {
    await draft(more);
    const { code, err } = await sign(...flags);
    expect(code).not.toBe(0);
    expect(err.join("\n")).toMatch(words);
  });

  it("needs the group keys again for another box", async () => {
    await draft(`box: ${box.recipient}\ngroups: [north]\n`);
    await sign(...given("north"));
    await draft(`box: ${parseAgeIdentity(golden("stores.key")).recipient}\ngroups: [north]\n`);
    expect((await sign()).err.join()).toContain("--group-key north=FILE");
    expect(await sign(...given("north"))).toMatchObject({ code: 0 });
  });
});
