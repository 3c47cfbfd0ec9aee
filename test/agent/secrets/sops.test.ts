import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { decryptSops } from "../../../agent/features/secrets/sops.ts";
import { generateAgeIdentity, parseAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import { isJsonObject, type Json, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { thrownBy, thrownCode } from "../../support/thrown.ts";

/** Files that the real `sops` has encrypted (test/k8s/record-sops.ts). */
const FOLDER = new URL("../../golden/sops/", import.meta.url);
const textOf = (name: string) => readFileSync(new URL(name, FOLDER), "utf8");
const groupOf = (name: string) => parseAgeIdentity(textOf(`${name}.key`));
const plain = (name: string): unknown => JSON.parse(textOf(`${name}.json`));
const sealed = (name: string): KubeObject => {
  const [document] = readYamlAsKubectl(textOf(`${name}.sops.yaml`), name).documents;
  return document?.value as KubeObject;
};
const open = (file: KubeObject, groups: string[] = ["north"]) =>
  decryptSops(file, new Map(groups.map((name) => [name, groupOf(name)])), "files/db.json");

describe("a file of sops", () => {
  it.each(["one-group", "two-groups", "mac-only-encrypted", "unencrypted-regex", "suffix-in-the-clear"])(
    "is decrypted: %s",
    (name) => {
      expect(open(sealed(name))).toEqual(plain(name));
    },
  );

  it("is decrypted with the key of each of its groups, and with both", () => {
    expect(open(sealed("two-groups"), ["stores"])).toEqual(plain("two-groups"));
    expect(open(sealed("two-groups"), ["north", "stores"])).toEqual(plain("two-groups"));
  });

  it.each([
    ["whose names are sealed", "everything", /must hold a v1 Secret with readable apiVersion and kind/],
    ["with numbers, which no Secret may have", "numbers", /\/stringData\/port\); quote the value/],
  ])("is refused %s", (_title, name, words) => {
    const error = thrownBy(() => open(sealed(name)));
    expect(error).toMatchObject({ code: "schema" });
    expect(formatError(error)).toMatch(words);
  });

  it("is refused for another group, which is named", () => {
    const error = thrownBy(() => open(sealed("one-group"), ["stores"]));
    expect(formatError(error)).toContain("record: it is not encrypted for a group of the site record (stores)");
    expect(formatError(error)).toContain(groupOf("north").recipient);
    expect(thrownCode(() => open(sealed("one-group"), []))).toBe("record");
  });

  it("is refused for a wrong key", () => {
    const liar = new Map([["north", { ...generateAgeIdentity(), recipient: groupOf("north").recipient }]]);
    expect(thrownCode(() => decryptSops(sealed("one-group"), liar, "files/db.json"))).toBe("key");
  });
});

/** The file with another value at a path of keys. */
function changed(name: string, at: readonly string[], change: (value: Json) => Json | undefined): KubeObject {
  const copy = structuredClone(sealed(name));
  let holder: Json = copy;
  for (const key of at.slice(0, -1)) holder = isJsonObject(holder) ? (holder[key] ?? null) : null;
  const last = at.at(-1) ?? "";
  if (!isJsonObject(holder)) throw new Error(`nothing at ${at.join("/")}`);
  const value = change(holder[last] ?? null);
  if (value === undefined) delete holder[last];
  else holder[last] = value;
  return copy;
}

const flip = (part: string) => (value: Json) =>
  String(value).replace(
    new RegExp(`(${part}:)(.)`),
    (_all, key: string, char: string) => key + (char === "A" ? "B" : "A"),
  );
const url = (value: KubeObject) => (isJsonObject(value["stringData"]) ? (value["stringData"]["url"] ?? null) : null);

describe("a changed file is refused without plaintext in the message", () => {
  it.each<[string, KubeObject, string]>([
    ["the ciphertext", changed("one-group", ["data", "password"], flip("data")), "signature"],
    ["the nonce", changed("one-group", ["data", "password"], flip("iv")), "signature"],
    ["the tag", changed("one-group", ["data", "password"], flip("tag")), "signature"],
    [
      "a short tag",
      changed("one-group", ["data", "password"], (v) => String(v).replace(/tag:[^,]*/, "tag:AAAA")),
      "malformed",
    ],
    ["a value cut short", changed("one-group", ["data", "password"], (v) => String(v).slice(0, 30)), "schema"],
    [
      "a value that was moved to another key",
      changed("one-group", ["stringData", "motto"], () => url(sealed("one-group"))),
      "signature",
    ],
    ["a value taken out", changed("one-group", ["stringData", "motto"], () => undefined), "signature"],
    ["a value put in", changed("one-group", ["stringData", "more"], () => "clear"), "signature"],
    ["a value in the clear", changed("one-group", ["metadata", "name"], () => "other"), "signature"],
    [
      "a removed value, with a MAC over encrypted values only",
      changed("mac-only-encrypted", ["data", "password"], () => undefined),
      "signature",
    ],
    ["the MAC", changed("one-group", ["sops", "mac"], flip("data")), "signature"],
    [
      "the MAC of another file",
      changed("one-group", ["sops", "mac"], () => (sealed("mac-only-encrypted")["sops"] as { mac: string }).mac),
      "signature",
    ],
    ["no MAC", changed("one-group", ["sops", "mac"], () => ""), "malformed"],
    [
      "the date that belongs to the MAC",
      changed("one-group", ["sops", "lastmodified"], () => "2020-01-01T00:00:00Z"),
      "signature",
    ],
    ["which MAC it is", changed("one-group", ["sops", "mac_only_encrypted"], () => true), "signature"],
    ["no metadata", changed("one-group", ["sops"], () => undefined), "schema"],
    ["no age key", changed("one-group", ["sops", "age"], () => []), "schema"],
    ["a key of many people", changed("one-group", ["sops", "shamir_threshold"], () => 2), "schema"],
  ])("%s", (_title, file, code) => {
    const error = thrownBy(() => open(file));
    expect(error).toMatchObject({ code });
    if (!(error instanceof AppError)) throw error;
    expect(formatError(error)).toContain("files/db.json");
    expect(`${formatError(error)} ${error.stack} ${JSON.stringify(error.cause ?? "")}`).not.toMatch(
      /hunter2|aHVudGVyMg/,
    );
  });

  it("the encrypted data key", () => {
    const file = sealed("one-group");
    const [entry] = (file["sops"] as { age: { enc: string }[] }).age;
    if (entry === undefined) throw new Error("no entry");
    const lines = entry.enc.split("\n");
    for (const at of [1, 3, 4]) {
      const broken = [...lines];
      broken[at] = (lines[at] ?? "").replace(/^./, (char) => (char === "A" ? "B" : "A"));
      entry.enc = broken.join("\n");
      expect(["key", "signature", "malformed"]).toContain(thrownCode(() => open(file)));
    }
    entry.enc = lines.slice(0, 4).join("\n");
    expect(thrownCode(() => open(file))).toBe("malformed");
  });
});
