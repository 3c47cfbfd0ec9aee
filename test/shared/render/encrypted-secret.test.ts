import { readFileSync } from "node:fs";
import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { DecryptedSecrets } from "../../../shared/render/encrypted-secret.ts";
import { render } from "../../../shared/render/render.ts";
import { verifyFiles, verifyManifest } from "../../../shared/verify/bundle.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { configMap, signedBundle, siteDocument, trustedRoot } from "../../support/fleet.ts";
import { thrownBy } from "../../support/thrown.ts";

const GOLDEN = new URL("../../golden/sops/", import.meta.url);
const golden = (name: string) => readFileSync(new URL(name, GOLDEN), "utf8");
const SEALED = readYamlAsKubectl(golden("one-group.sops.yaml"), "db").documents[0]?.value as KubeObject;
const PLAIN = JSON.parse(golden("one-group.json")) as KubeObject;
const PATH = "1-db.json";
const OPENED: DecryptedSecrets = new Map([[PATH, PLAIN]]);

function rendered(
  secrets: DecryptedSecrets | undefined,
  changes: Partial<BundleManifest> = {},
  more: readonly KubeObject[] = [],
) {
  const bundle = signedBundle({ secrets: [PATH], ...changes }, [configMap("till"), SEALED, ...more]);
  const verified = verifyFiles(verifyManifest(bundle.document, "pos", trustedRoot()), bundle.checked);
  const inputs = { record: siteDocument(), hubValues: {}, ...(secrets !== undefined && { secrets }) };
  const secret = render(verified, inputs).objects.find(({ ref }) => ref.kind === "Secret");
  if (secret === undefined) throw new Error("no Secret");
  return secret;
}

function revealed(...given: Parameters<typeof rendered>): KubeObject {
  const { opened } = rendered(...given);
  if (opened === undefined) throw new Error("not opened");
  return opened.reveal();
}

const b64 = (text: string) => Buffer.from(text).toString("base64");

describe("an encrypted Secret", () => {
  it("has its decrypted values in data, without the metadata of SOPS", () => {
    const object = revealed(OPENED);
    expect(object["data"]).toMatchObject({
      password: b64("hunter2"),
      empty: "",
      url: b64("postgres://till:hunter2@db/till"),
    });
    expect([object["sops"], object["stringData"]]).toEqual([undefined, undefined]);
  });

  it.each([undefined, OPENED])("is shown with `sealed:<hash>`, decrypted or not", (secrets) => {
    const { object, opened } = rendered(secrets);
    for (const printed of [
      JSON.stringify(opened),
      inspect(opened, { showHidden: true, depth: 9 }),
      JSON.stringify(object),
    ]) {
      expect(printed ?? "").not.toMatch(/hunter2|aHVudGVyMg/);
    }
    const data = Object.entries(object["data"] as Record<string, string>);
    const shown = Object.fromEntries(
      data.map(([key, value]) => [key, value.replace(/^sealed:[0-9a-f]{16}$/, "sealed")]),
    );
    expect(shown).toEqual({ password: "sealed", empty: "", url: "sealed", motto: "sealed", config: "sealed" });
  });

  it("has the same hash decrypted or not, and another one for another ciphertext", () => {
    const other = structuredClone(SEALED);
    (other["data"] as Record<string, string>)["password"] =
      (SEALED["stringData"] as Record<string, string>)["url"] ?? "";
    expect(rendered(OPENED).hash).toBe(rendered(undefined).hash);
    const bundle = signedBundle({ secrets: ["0-db.json"] }, [other]);
    const verified = verifyFiles(verifyManifest(bundle.document, "pos", trustedRoot()), bundle.checked);
    expect(render(verified, { record: siteDocument(), hubValues: {} }).objects[0]?.hash).not.toBe(
      rendered(undefined).hash,
    );
  });

  it("may contain `${...}` in a value, which stays text", () => {
    const plain = { ...PLAIN, stringData: { url: "${NOBODY} declared" } };
    expect(revealed(new Map([[PATH, plain]]))["data"]).toMatchObject({ url: b64("${NOBODY} declared") });
  });

  it("can be patched, also to remove or replace a value", () => {
    const patch = {
      ...configMap("db"),
      kind: "Secret",
      data: { password: b64("other"), url: null },
      metadata: { name: "db", namespace: "shop", labels: { tier: "back" } },
    };
    const object = revealed(OPENED, { overlays: [{ sites: {}, patch: "2-db.json", type: "strategic" }] }, [
      patch as unknown as KubeObject,
    ]);
    expect(object["data"]).toEqual({
      password: b64("other"),
      empty: "",
      motto: b64("zażółć gęślą jaźń €"),
      config: b64("[db]\npassword = hunter2\n"),
    });
    expect(object.metadata["labels"]).toMatchObject({ tier: "back" });
  });

  it.each([
    [
      "a check of the bundle",
      { checks: [{ cel: "!(has(object.data.password)) || int(object.data.password) > 0", message: "a number" }] },
    ],
    ["a check that does not hold", { checks: [{ cel: "object.kind != 'Secret'", message: "none" }] }],
  ])("does not appear in an error: %s", (_title, changes) => {
    const error = thrownBy(() => rendered(OPENED, changes)) as Error;
    expect(`${error.message} ${error.stack} ${String(error.cause)}`).not.toMatch(/hunter2|aHVudGVyMg/);
    expect(error).toMatchObject({ code: "policy" });
  });

  it("must be a Secret", () => {
    expect(thrownBy(() => rendered(undefined, { secrets: ["0-till.json"] }))).toMatchObject({ code: "schema" });
  });
});

it("a Secret that is missing among the decrypted ones is not rendered with its placeholders", () => {
  expect(thrownBy(() => rendered(new Map()))).toMatchObject({ code: "internal", where: `files/${PATH}` });
});
