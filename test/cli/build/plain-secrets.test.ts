import { generateKeyPairSync } from "node:crypto";
import { expect, test } from "vitest";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { checkPlainSecrets, keysInConfigMaps } from "../../../cli/build/checks/plain-secrets.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { nameOfHarm } from "../../../cli/build/harms.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";

function filesOf(kind: string, content: object) {
  const text = JSON.stringify({ apiVersion: "v1", kind, metadata: { name: "a", namespace: "shop" }, ...content });
  return readManifests([{ path: "a.json", text }]).files;
}

test.each([
  ['{\n  "url": "nats://nats"\n}\n', 0],
  ["https://api.example.com:8443/", 0],
  ['{ "url": "nats://nats", "token": "made-up" }', 1],
  ['{ "url": "nats://nats", "pin": 1234 }', 1],
  ["nats://made-up@nats", 1],
  ["postgres://till:made-up@db", 1],
  ["https://hooks.example.com/made-up", 1],
  ["https://api.example.com?key=made-up", 1],
  ["nats://nats\nmade-up", 1],
])("a plain Secret with %j gives %i errors", (text, count) => {
  const source = readBundleSource(BUNDLE_YAML, "bundle.yaml");
  for (const content of [{ stringData: { a: text } }, { data: { a: btoa(text) } }])
    expect(checkPlainSecrets(filesOf("Secret", content), source, new Set()).faults).toHaveLength(count);
});

test("an entry of plainSecrets for a Secret with only an address gives no warning", () => {
  const source = readBundleSource(`${BUNDLE_YAML}plainSecrets: [a]\n`, "bundle.yaml");
  const files = filesOf("Secret", { stringData: { url: "nats://nats" } });
  expect(checkPlainSecrets(files, source, new Set())).toEqual({ faults: [], warnings: [] });
});

const newKey = (options: object = {}): string =>
  generateKeyPairSync("ec", { namedCurve: "P-256" })
    .privateKey.export({ type: "sec1", format: "pem", ...options })
    .toString();
const keysIn = (data: object): string[] => keysInConfigMaps(filesOf("ConfigMap", { data })).map(nameOfHarm);

test.each([
  ["as a file", newKey()],
  ["with a passphrase", newKey({ cipher: "aes-128-cbc", passphrase: "made-up" })],
  ["with CRLF", newKey().replaceAll("\n", "\r\n")],
  ["in JSON", JSON.stringify({ key: newKey() })],
  ["in indented YAML", `key: |\n  ${newKey().replaceAll("\n", "\n  ")}`],
  ["on one line", newKey().replaceAll("\n", " ")],
  ["in comments", `# ${newKey().replaceAll("\n", "\n# ")}`],
  ["that a script prints line by line", `echo ${newKey().replaceAll("\n", "\necho ")}`],
  ["in a program", newKey().replaceAll("\n", '\\n" +\n  "')],
])("a private key %s is found", (_, text) => {
  expect(keysIn({ text })).toHaveLength(1);
});

test.each([
  'grep -q -e "-----BEGIN PRIVATE KEY-----" /etc/certificates/incoming/payment/key',
  "sed -n '/-----BEGIN RSA PRIVATE KEY-----/,/-----END RSA PRIVATE KEY-----/p' tls.pem",
  "cat <<END\n-----BEGIN PRIVATE KEY-----\n$KEY\n-----END PRIVATE KEY-----\nEND",
  'echo "-----BEGIN PRIVATE KEY-----"\necho "$KEY"\necho "-----END PRIVATE KEY-----"',
])("a script that only names the header has no key: %s", (text) => {
  expect(keysIn({ text })).toEqual([]);
});

test("an accepted key excuses neither another key in its place nor a second one", () => {
  const key = newKey();
  const [accepted] = keysIn({ a: key });
  expect(keysIn({ a: newKey() })).not.toContain(accepted);
  expect(keysIn({ a: key, b: newKey() })).toEqual([accepted, expect.stringContaining("/b:")]);
});
