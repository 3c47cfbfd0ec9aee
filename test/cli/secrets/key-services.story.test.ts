import { execFileSync, spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { sopsReader } from "../../../cli/features/sops/secret-sources.ts";
import { recordFloor, sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { formatAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { openValue } from "../../../shared/crypto/sealed-value.ts";
import { prebuiltFolder } from "../../k8s/prebuilt.ts";
import { boxOf } from "../../support/fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { blockOf } from "../../support/page-blocks.ts";
import { waitFor } from "../../support/wait.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA } from "../release/release-fleet.ts";
import { operator, SECRET_YAML, secretFleet } from "./secret-fleet.ts";

const PATH = [prebuiltFolder("go-sops", process.env), prebuiltFolder("vault", process.env), process.env["PATH"]].join(
  delimiter,
);
const COMPANY = boxOf("the company");
const example = (start: string) => blockOf("bundles/key-services.md", start);
const from = (file: string, ...flags: string[]) => ["secret", "set", "--from-sops", file, ...flags, ...ADA];

/** The fleet has a second bundle, which is in no commit, record or root. */
async function company({ skip }: TestContext, programs: string[], more: Record<string, string> = {}) {
  for (const program of programs) if ((await findTool([program], PATH)) === null) skip(`${program} is not on the PATH`);
  const { fleet, recordOf, values } = await secretFleet();
  const [HOME, bin] = [join(fleet.base, "home-ada"), join(fleet.base, "bin")];
  for (const folder of [HOME, bin]) mkdirSync(folder, { recursive: true });
  const env = { HOME, TMPDIR: HOME, PATH: `${bin}:${PATH}`, SOPS_AGE_KEY: formatAgeIdentity(COMPANY), ...more };
  const sh = (script: string) =>
    execFileSync("sh", ["-ec", script], { cwd: fleet.folder, env, stdio: "pipe" }).toString();
  const declare = (...names: string[]) =>
    fleet.write("bundles/signage/bundle.yaml", `${BUNDLE_YAML.replace("pos", "signage")}secretVariables: [${names}]\n`);
  await declare("API_TOKEN");
  await fleet.write(
    "bundles/signage/manifests/api.yaml",
    SECRET_YAML.replace("DB_PASSWORD", "API_TOKEN").replace("shop", "signage"),
  );
  return {
    fleet,
    recordOf,
    values,
    env,
    sh,
    declare,
    ada: operator(fleet, "ada", env),
    install: (name: string, script: string) =>
      writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 }),
    encrypt: async (file: string, text: string, flags = `--age ${COMPANY.recipient}`) => {
      await fleet.write(file, text);
      sh(`sops encrypt --in-place ${flags} ${file}`);
    },
    valuesAt: (site: string, bundle: string) =>
      Object.fromEntries(
        Object.entries(sealedValuesOf(recordOf(site), bundle)).map(([name, { sealed }]) => [
          name,
          openValue(sealed, { site, bundle, name }, boxOf(site)),
        ]),
      ),
  };
}

test("age: one change sets exact values of several bundles, also before their first release", async (context) => {
  const { fleet, ada, values, valuesAt, encrypt, declare, install } = await company(context, ["sops"]);
  const exact = { FLOAT: "1e3", LINE: "one\n", LINES: "a\r\nb\n\n", TAB: "\tx\ny", SPACES: " ä$ " };
  await declare("API_TOKEN", "WORD", ...Object.keys(exact));
  const lines = Object.entries(exact).map(([name, value]) => `  ${name}: ${JSON.stringify(value)}\n`);
  await encrypt("secrets.sops.yaml", `${example("# secrets.sops.yaml")}  WORD: yes\n${lines.join("")}`);
  install("sops", `echo "$@" >>${fleet.base}/calls; exec ${await findTool(["sops"], PATH)} "$@"`);
  const state = () => [fleet.refs(), fleet.git("status", "--porcelain")];
  const before = state();
  const dryRun = await ada.ok(from("secrets.sops.yaml", "--dry-run"));
  expect(state()).toEqual(before);

  const output = await ada.ok(from("secrets.sops.yaml"));
  expect([values(), JSON.parse(fleet.read("sealed/values.json")).number]).toEqual([["0123", "0123", "0123"], 1]);
  expect(output).toContain("skerry bundle add signage");
  const after = state();
  await ada.ok(from("secrets.sops.yaml"));
  expect(state()).toEqual(after);
  expect(readFileSync(join(fleet.base, "calls"), "utf8").trim().split("\n")).toHaveLength(3);

  await ada.ok(["bundle", "add", "signage", ...ADA]);
  await ada.ok(["release", "signage", ...ADA]);
  expect(valuesAt("s-2", "signage")).toEqual({ ...exact, API_TOKEN: "correct horse", WORD: "yes" });
  expect(dryRun + output + fleet.git("log", "--all", "-p")).not.toContain("correct horse");
  expect(spawnSync("grep", ["-r", "correct horse", fleet.base]).status).toBe(1);
});

test("PGP: the values go to the selected sites", async (context) => {
  const { ada, values, recordOf, encrypt, sh } = await company(context, ["sops", "gpg", "gpg-agent"]);
  onTestFinished(() => void sh("gpgconf --kill gpg-agent"));
  sh("gpg --batch --passphrase '' --quick-generate-key ada@example.com future-default default");
  const key = /^fpr:+(\w+)/m.exec(sh("gpg --list-keys --with-colons"))?.[1];
  await encrypt("../north.json", '{"pos": {"DB_PASSWORD": "north"}, "signage": {"API_TOKEN": "x"}}', `--pgp ${key}`);
  await ada.ok(from("../north.json", "-l", "region=north"));
  expect(values()).toEqual([null, null, "north"]);
  await ada.ok(from("../north.json", "--site", "s-1", "--no-return"));
  expect([values(), recordFloor(recordOf("s-1"), "pos")]).toEqual([["north", null, "north"], recordOf("s-1").number]);
});

test("a plain file points into Secrets, dotenv files, Helm values and whole files", async (context) => {
  const { fleet, ada, values, encrypt, env, sh } = await company(context, ["sops"]);
  const secret = (namespace: string, body: string) =>
    `apiVersion: v1\nkind: Secret\nmetadata: { name: db, namespace: ${namespace} }\n${body}\n`;
  const secrets = [
    secret(
      "lab",
      'stringData: { password: "0123", values: "db: [{ pin: 0123 }]", bad: "a: [hunter2" }\ndata: { password: eA== }',
    ),
    secret("shop", `data: { password: ${btoa("of shop\n")}, binary: /w==, text: hunter2! }`),
  ];
  await encrypt(
    "../old/db.sops.yaml",
    secrets.join("---\n"),
    `--age ${COMPANY.recipient} --encrypted-regex '^(data|stringData)$'`,
  );
  await encrypt("../old/values.sops.yaml", "api: { token: abc }\nflat: '1e3'\n");
  await encrypt("../old/db.env", '# comment\nPASSWORD="a=b"\n');
  await encrypt("../old/tls.key", "whole\nfile\n");
  sh("mv ../old/db.env ../old/db.env.enc");
  const read = sopsReader(join(fleet.base, "old"), env);
  const db = { file: "db.sops.yaml", secret: "db", namespace: "lab", key: "password" };
  const sources = [
    db,
    { ...db, key: "values", path: "/db/0/pin" },
    { file: "values.sops.yaml", key: "flat" },
    { file: "values.sops.yaml", path: "/api/token" },
    { file: "db.env.enc", key: "PASSWORD" },
    { file: join(fleet.base, "old/tls.key") },
  ];
  expect(await Promise.all(sources.map(read))).toEqual(["0123", "0123", "1e3", "abc", '"a=b"', "whole\nfile\n"]);
  for (const [change, message] of [
    [{ namespace: undefined }, "the file has several Secrets db"],
    [{ namespace: "other" }, "the file has no Secret other/db"],
    [{ key: "user" }, "the Secret db has no value for user"],
    [{ key: "values", path: "/db" }, "values has no value at /db"],
    [{ key: "bad", path: "/a" }, "the decrypted text is not valid YAML"],
    [{ namespace: "shop", key: "binary" }, "the value is not text in UTF-8"],
    [{ namespace: "shop", key: "text" }, "the value is not base64"],
  ] as const) {
    await expect(read({ ...db, ...change })).rejects.toMatchObject({ message });
  }

  await fleet.write("secret-sources.yaml", blockOf("reference/secret-rules.md", "# secret-sources.yaml"));
  await fleet.write(
    "../old/db.sops.yaml",
    fleet.read("../old/db.sops.yaml").replace("namespace: lab", "namespace: edited"),
  );
  const error = await ada.refused(from("secret-sources.yaml"));
  expect(error).toContain("edited without sops");
  sh(/`(sops --rotate .*?)`/.exec(error)?.[1] ?? "false");
  await ada.ok(from("secret-sources.yaml"));
  expect(values()).toEqual(["of shop\n", "of shop\n", "of shop\n"]);
});

test("a value that a plain file points to is checked like one in an encrypted file", async (context) => {
  const { fleet, ada, values, encrypt, sh } = await company(context, ["sops"]);
  const set = async (source: object) => {
    const bundles = { pos: { DB_PASSWORD: { file: "old repo/db.yaml", ...source } } };
    await fleet.write("../sources.yaml", JSON.stringify({ kind: "SecretSources/v1", bundles }));
    return from("../sources.yaml");
  };
  const secret = "kind: Secret\nmetadata: { name: db }\nstringData: { pin: 0123 }\n";
  await encrypt("../db.yaml", `pin: 0123\ndb: { pin: 0123 }\ntab: "\\tx\\ny"\nuser_unencrypted: till\n---\n${secret}`);
  const encrypted = fleet.read("../db.yaml");
  await fleet.write("../old repo/db.yaml", `note_unencrypted: edited\n${encrypted}`);
  sh(/`(sops --rotate .*?)`/.exec(await ada.refused(await set({ key: "pin" })))?.[1] ?? "false");
  for (const source of [{ key: "pin" }, { path: "/db/pin" }, { secret: "db", key: "pin" }])
    expect(await ada.refused(await set(source))).toContain("0123 becomes 83");

  await fleet.write("../old repo/db.yaml", encrypted);
  expect(await ada.ok([...(await set({ key: "user_unencrypted" })), "--dry-run"])).toContain("is not encrypted");
  await ada.ok(await set({ key: "tab" }));
  expect(values()[0]).toBe("\tx\ny");

  const aliases = [..."bcdefgh"].map((name, index) => `${name}: &${name} [${`*${"abcdefg"[index]},`.repeat(9)}]`);
  await fleet.write("../old repo/db.yaml", ["a: &a text", ...aliases, encrypted].join("\n"));
  expect(await ada.refused(await set({ key: "tab" }))).toContain("too-large: the aliases");
});

test("a comment in a list does not move the check to another item", async (context) => {
  const { fleet, ada, values, encrypt } = await company(context, ["sops"]);
  const set = async (path: string) => {
    const bundles = { pos: { DB_PASSWORD: { file: "pins.yaml", path } } };
    await fleet.write("../sources.yaml", JSON.stringify({ kind: "SecretSources/v1", bundles }));
    return from("../sources.yaml");
  };
  await encrypt("../pins.yaml", 'pins:\n  # The first till has this one.\n  - "0456"\n  - 0123\n');
  await ada.ok(await set("/pins/0"));
  expect(values()[0]).toBe("0456");
  expect(await ada.refused(await set("/pins/1"))).toContain("stored the value as int");
});

test("bad input gets all errors at once, without a value, and changes nothing", async (context) => {
  const { fleet, ada, encrypt, declare } = await company(context, ["sops"]);
  await declare("PIN", "DAY", "EMPTY", "MAP");
  const before = fleet.git("status", "--porcelain");
  const text =
    'pos: { DB_PASSWORD: hunter2, TYPO: hunter2 }\npso: { A: hunter2 }\nsignage: { PIN: 0123, DAY: 2026-01-01, EMPTY: "", MAP: { a: hunter2 } }\n';
  await encrypt("../bad.yaml", text);
  await fleet.write("../plain.yaml", "pos: [hunter2");
  const errors = [
    await ada.refused(from("../bad.yaml", "--site", "s-9")),
    await ada.refused(from("../plain.yaml")),
  ].join("\n");
  for (const words of [
    "no site s-9",
    "no secret variable TYPO",
    "no folder bundles/pso",
    "as int",
    "bad.yaml:7 /signage/PIN",
    "as time",
    "is empty",
    "is not text",
    "SOPS did not encrypt",
  ]) {
    expect(errors).toContain(words);
  }
  expect(errors).not.toContain("hunter2");
  expect(await operator(fleet, "ada", { PATH }).refused(from("../bad.yaml"))).toContain("key: sops cannot decrypt");
  expect(await operator(fleet, "ada").refused(from("../bad.yaml"))).toContain("sops is not on the PATH");
  expect(await ada.refused(from("../bad.yaml", "pos"))).toContain("names the bundles");
  expect(await ada.refused(["secret", "set", "pos"])).toContain("name a bundle and a variable");
  expect(fleet.git("status", "--porcelain")).toBe(before);
});

test("the examples for Vault and External Secrets work with a real Vault @long", async (context) => {
  const address = `127.0.0.1:${await freePort()}`;
  const login = { VAULT_ADDR: `http://${address}`, VAULT_TOKEN: "test" };
  const { fleet, ada, values, valuesAt, encrypt, env, sh, install } = await company(context, ["sops", "vault"], login);
  const server = spawn("vault", ["server", "-dev", "-dev-root-token-id=test", `-dev-listen-address=${address}`], {
    env,
    stdio: "ignore",
  });
  onTestFinished(() => void server.kill("SIGKILL"));
  const api = async (path: string, body?: object, token = "test") => {
    const headers = { "X-Vault-Token": token, connection: "close" };
    const response = await fetch(`${login.VAULT_ADDR}/v1/${path}`, {
      headers,
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    const text = await response.text();
    expect(response.ok, text).toBe(true);
    return JSON.parse(text || "{}");
  };
  await waitFor(() => api("secret/data/pos/db", { data: { password: "from Vault" } }));
  await api("secret/data/shops/payment", { data: { token: "pay" } });
  install(
    "skerry",
    `exec ${process.execPath} ${join(import.meta.dirname, "../../../dist/skerry.js")} "$@" ${ADA.join(" ")}`,
  );
  sh(example("vault kv get"));
  expect(values()).toEqual(["from Vault", "from Vault", "from Vault"]);

  for (const file of ["bundles/vault-access/bundle.yaml", "bundles/vault-access/manifests/vault.yaml"])
    await fleet.write(file, example(`# ${file}`));
  sh(example("vault auth enable"));
  expect(fleet.newest("vault-access").files).toHaveLength(3);
  for (const site of ["s-1", "s-2", "s-3"]) {
    const { auth } = await api("auth/approle/login", {
      role_id: "shops",
      secret_id: valuesAt(site, "vault-access")["SECRET_ID"],
    });
    const { data } = await api("secret/data/shops/payment", undefined, auth.client_token);
    expect([auth.metadata.site, data.data]).toEqual([site, { token: "pay" }]);
  }

  await api("sys/mounts/transit", { type: "transit" });
  await encrypt(
    "../transit.yaml",
    "pos: { DB_PASSWORD: transit }",
    `--hc-vault-transit ${login.VAULT_ADDR}/v1/transit/keys/fleet`,
  );
  await ada.ok(from("../transit.yaml"));
  expect(values()).toEqual(["transit", "transit", "transit"]);
});
