import { describe, expect, it } from "vitest";
import { BUNDLE_NAMESPACE, type BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import type { BundleFlag } from "../../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import {
  currentFlags,
  earliestStart,
  type SiteContext,
  verifyFiles,
  verifyForSite,
  verifyManifest,
} from "../../../shared/verify/bundle.ts";
import {
  addChunk,
  finishFile,
  parseKubeObject,
  startFile,
  verifyStoredFile,
} from "../../../shared/verify/bundle-file.ts";
import { VERSION } from "../../../shared/version.ts";
import { configMap, keys, NOW, sign, signBytes, signedBundle, siteDocument, trustedRoot } from "../../support/fleet.ts";

const root = trustedRoot();
const other = { pair: [1, 1], digest: "0".repeat(64) } satisfies SiteContext["known"][number];

function view(changes: Partial<SiteContext> = {}): SiteContext {
  return { record: siteDocument(), marks: null, known: [], now: NOW, synced: true, ...changes };
}

/** Code and place of a refusal. Other errors fail the test. */
function refusal(run: () => unknown): { code: string; where: string | undefined; words: string } {
  try {
    run();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { code: error.code, where: error.where, words: error.message };
  }
  throw new Error("it was accepted");
}

describe("a bundle that its owners signed", () => {
  it("is verified, and verified again from disk", () => {
    const made = signedBundle();
    const opened = verifyForSite(made.document, "pos", root, view());
    const closed = verifyFiles(opened, made.checked);
    expect(closed.digest).toBe(sha256Hex(made.document.body));
    expect(closed.files[0]?.object).toEqual(configMap("till"));
    expect(verifyFiles(verifyManifest(made.document, "pos", root), made.checked).digest).toBe(closed.digest);
  });
});

describe("an attack on the manifest is refused with its own code", () => {
  const later = (changes: Partial<BundleManifest>) => signedBundle(changes).document;

  it.each<[string, string, () => unknown]>([
    [
      "arbitrary install: signed by a stranger",
      "threshold",
      () => open(signedBundle({}, undefined, { pos: keys.stranger }).document),
    ],
    ["arbitrary install: no signature", "threshold", () => open({ ...signedBundle().document, signatures: new Map() })],
    ["arbitrary install: one byte changed", "signature", () => open(changed(signedBundle().document))],
    ["a signature of another kind of document", "signature", () => open(resigned("skerry-site@v1"))],
    ["another fleet's", "fleet", () => open(later({ fleet: "ships" }))],
    [
      "served under another name",
      "undelegated",
      () => verifyForSite(signedBundle({ name: "pos-two" }).document, "pos", root, view()),
    ],
    [
      "a name that nobody may sign",
      "undelegated",
      () => verifyForSite(signedBundle().document, "monitoring", root, view()),
    ],
    ["wrong target", "scope", () => open(later({ scope: [{ sites: { ring: "shop" } }] }))],
    [
      "an epoch below the delegation's, after a theft",
      "floor",
      () => verifyForSite(later({}), "pos", stolen(), view()),
    ],
    [
      "below the committed floor",
      "floor",
      () => verifyForSite(later({}), "pos", root, view({ marks: { pair: [1, 5], floor: [1, 3] } })),
    ],
    [
      "below the record's floor, with an empty disk",
      "floor",
      () => verifyForSite(later({}), "pos", root, view({ record: floors() })),
    ],
    ["a floor above its own pair", "floor", () => open(later({ seq: 2, floor: [1, 3] }))],
    [
      "equivocation",
      "equivocation",
      () => verifyForSite(later({}), "pos", root, view({ known: [{ pair: [1, 1], digest: "0".repeat(64) }] })),
    ],
    ["created over a day ahead of a synced clock", "future", () => open(later({ createdAt: "2026-11-03T08:00:01Z" }))],
    ["endless data", "too-large", () => open({ body: new Uint8Array(9 * 1024 * 1024), signatures: new Map() })],
    [
      "more signatures than anyone needs",
      "too-large",
      () => open({ ...signedBundle().document, signatures: manySignatures() }),
    ],
    [
      "YAML in place of JSON",
      "malformed",
      () => open(signBytes(Buffer.from("name: pos\n"), BUNDLE_NAMESPACE, { pos: keys.pos })),
    ],
    [
      "an unknown key",
      "schema",
      () => open(sign({ ...JSON.parse(text()), extra: 1 }, BUNDLE_NAMESPACE, { pos: keys.pos })),
    ],
    [
      "keys in another order",
      "malformed",
      () => open(signBytes(Buffer.from(`${text().slice(0, -2)}, "a":1}\n`), BUNDLE_NAMESPACE, { pos: keys.pos })),
    ],
    [
      "an epoch that the root is not at, above all that owners could sign after a thief",
      "undelegated",
      () => open(later({ epoch: Number.MAX_SAFE_INTEGER })),
    ],
    ["two phases of one name", "schema", () => open(later({ phases: [{ name: "one" }, { name: "one" }] }))],
    ["made for a later agent", "unsupported", () => open(later({ minAgent: "99.0.0" }))],
    ["a requirement that cannot be compared", "schema", () => open(later({ requires: [required("base", "2.1")] }))],
    [
      "two requirements of one bundle",
      "schema",
      () => open(later({ requires: [required("base"), required("base", "2.0.0")] })),
    ],
    ["a requirement of itself", "schema", () => open(later({ requires: [required("pos")] }))],
    ["a removal that brings files", "schema", () => open(later({ remove: true }))],
    ["no files and no removal", "schema", () => open(later({ files: [] }))],
    ["one path twice", "schema", () => open(twice())],
    [
      "an overlay of a file that is not there",
      "schema",
      () => open(later({ overlays: [{ sites: {}, patch: "north.json", type: "strategic" }] })),
    ],
    [
      "a variable that the hub may set to anything",
      "schema",
      () => open(later({ variables: { IMAGE: { settable: "hub" } } })),
    ],
  ])("%s: %s", (_title, code, run) => {
    expect(refusal(run).code).toBe(code);
  });

  it("names a key that is not accepted", () => {
    const bad = JSON.parse(text()) as { scope: unknown };
    bad.scope = [{ sites: { ring: 7 } }];
    const error = refusal(() => open(sign(bad, BUNDLE_NAMESPACE, { pos: keys.pos })));
    expect(error).toMatchObject({ code: "schema", where: "bundles/pos bundle.json /scope/0/sites/ring" });
  });

  it("names both versions if the agent is too old", () => {
    expect(refusal(() => open(later({ minAgent: "99.0.0-rc.1" })))).toEqual({
      code: "unsupported",
      where: "bundles/pos bundle.json /minAgent",
      words: `the bundle needs agent 99.0.0-rc.1, this is ${VERSION}`,
    });
  });

  it("accepts what it requires if it is there: this agent, another bundle, a removal without files", () => {
    for (const changes of [{ minAgent: VERSION }, { requires: [required("base")] }, { remove: true, files: [] }]) {
      expect(verifyForSite(later(changes), "pos", root, view()).manifest).toMatchObject(changes);
    }
  });

  it.each<[string, string, Partial<BundleManifest>, Partial<SiteContext>]>([
    [
      "scope before floor",
      "scope",
      { scope: [{ sites: { ring: "shop" } }] },
      { marks: { pair: [1, 5], floor: [1, 3] } },
    ],
    ["floor before equivocation", "floor", {}, { marks: { pair: [1, 5], floor: [1, 3] }, known: [other] }],
    ["equivocation before date", "equivocation", { createdAt: "2027-01-01T00:00:00Z" }, { known: [other] }],
    ["its own form before the site", "schema", { files: [] }, { known: [other] }],
  ])("is refused for the first of two reasons: %s", (_title, code, changes, site) => {
    expect(refusal(() => verifyForSite(later(changes), "pos", root, view(site))).code).toBe(code);
  });

  it("accepts a future date if the clock is not synchronised", () => {
    expect(
      verifyForSite(later({ createdAt: "2027-11-03T08:00:01Z" }), "pos", root, view({ synced: false })).manifest.seq,
    ).toBe(1);
  });
});

describe("an attack on the files", () => {
  const made = signedBundle();
  const opened = verifyForSite(made.document, "pos", root, view());
  const [file] = opened.manifest.files;
  if (file === undefined) throw new Error("the sample has a file");
  const bytes = made.files.get(file.path) ?? new Uint8Array();

  it("endless data stops at the first surplus byte", () => {
    const incoming = startFile(file);
    addChunk(incoming, bytes);
    expect(refusal(() => addChunk(incoming, Buffer.of(0))).code).toBe("digest");
  });

  it("one byte changed", () => {
    const incoming = startFile(file);
    addChunk(incoming, Buffer.from(bytes).fill("x", 3, 4));
    expect(refusal(() => finishFile(incoming))).toMatchObject({ code: "digest", where: `files/${file.path}` });
  });

  it("an incomplete file", () => {
    const incoming = startFile(file);
    addChunk(incoming, bytes.subarray(1));
    expect(refusal(() => finishFile(incoming)).code).toBe("digest");
  });

  it("a missing file", () => {
    expect(refusal(() => verifyFiles(opened, new Map()))).toMatchObject({
      code: "digest",
      where: `files/${file.path}`,
    });
  });

  it("YAML in a signed file, with what to do", () => {
    const yaml = Buffer.from("kind: ConfigMap\n");
    const sha256 = sha256Hex(yaml);
    const document = signedBundle({ files: [{ path: "till.yaml", sha256, size: yaml.byteLength }] }).document;
    const error = refusal(() =>
      verifyFiles(verifyForSite(document, "pos", root, view()), new Map([[sha256, verifyStoredFile(sha256, yaml)]])),
    );
    expect(error).toMatchObject({ code: "malformed", where: "files/till.yaml" });
  });

  it("an object that nests too deep for recursive functions", () => {
    const deep = Buffer.from(
      `{"apiVersion":"v1","kind":"X","metadata":{"name":"x"},"spec":${"[".repeat(200_000)}${"]".repeat(200_000)}}`,
    );
    expect(refusal(() => parseKubeObject(verifyStoredFile(sha256Hex(deep), deep), "x.json")).code).toBe("malformed");
  });

  it.each([
    ["null", "apiVersion and kind"],
    ['{"kind":"X","metadata":{"name":"x"}}', "apiVersion and kind"],
    ['{"apiVersion":"v1","kind":1,"metadata":{"name":"x"}}', "apiVersion and kind"],
    ['{"apiVersion":"v1","kind":"X"}', "metadata.name"],
    ['{"apiVersion":"v1","kind":"X","metadata":{"name":1}}', "metadata.name"],
  ])("the file %s, which lacks %s", (text, lacking) => {
    const stored = verifyStoredFile(sha256Hex(text), Buffer.from(text));
    expect(() => parseKubeObject(stored, "x.json")).toThrow(`needs ${lacking} as text`);
  });

  it("damaged bytes on disk", () => {
    expect(refusal(() => verifyStoredFile(file.sha256, Buffer.from("rotten"))).code).toBe("digest");
  });
});

describe("signed pace", () => {
  const paced = verifyForSite(
    signedBundle({ scope: [{ sites: { ring: "lab" } }, { sites: {}, after: "2d" }] }).document,
    "pos",
    root,
    view(),
  ).manifest;

  it("keeps a site waiting until its time, and the first matching entry counts", () => {
    expect(earliestStart(paced, siteDocument(), NOW)).toBeNull();
    expect(earliestStart(paced, siteDocument({ labels: {} }), NOW)).toBe(Date.parse("2026-11-03T08:00:00Z"));
    expect(earliestStart(paced, siteDocument({ labels: {} }), Date.parse("2026-11-03T08:00:00Z"))).toBeNull();
  });
});

it("an accepted bundle stays valid after its key was removed and its epoch raised", () => {
  const made = signedBundle();
  expect(refusal(() => verifyForSite(made.document, "pos", stolen(), view())).code).toBe("floor");
  expect(verifyFiles(verifyManifest(made.document, "pos", root), made.checked).digest).toBe(made.digest);
});

describe("flags of an accepted bundle under the current root", () => {
  const made = signedBundle();
  const { manifest } = verifyForSite(made.document, "pos", root, view());
  const under = (changes: Partial<Delegation>, name = "pos*") => {
    const [before] = root.document.bundles;
    if (before === undefined) throw new Error("the sample has a delegation");
    return currentFlags(manifest, made.document, trustedRoot({ bundles: [{ ...before, pattern: name, ...changes }] }));
  };

  it.each<[string, BundleFlag[], () => BundleFlag[]]>([
    ["nothing", [], () => under({})],
    ["its key left", ["key-left"], () => under({ keys: ["pos2"] })],
    ["one signature is not enough any more", ["key-left"], () => under({ keys: ["pos", "pos2"], threshold: 2 })],
    ["nobody may sign that name any more", ["key-left"], () => under({}, "base")],
    ["its epoch is over", ["epoch"], () => under({ epoch: 2 })],
    ["its key was stolen, and left", ["key-left", "epoch"], () => under({ keys: ["pos2"], epoch: 2 })],
  ])("%s: %j", (_title, flags, run) => {
    expect(run()).toEqual(flags);
  });
});

function required(bundle: string, atLeast = "1.0.0"): { bundle: string; atLeast: string } {
  return { bundle, atLeast };
}

function twice(): ReturnType<typeof signedBundle>["document"] {
  const { manifest } = verifyForSite(signedBundle().document, "pos", root, view());
  return signedBundle({ files: [...manifest.files, ...manifest.files] }).document;
}

function open(document: Parameters<typeof verifyForSite>[0]): unknown {
  return verifyForSite(document, "pos", root, view());
}

function text(): string {
  return Buffer.from(signedBundle().document.body).toString();
}

function changed(document: ReturnType<typeof signedBundle>["document"]): typeof document {
  return { ...document, body: Buffer.from(Buffer.from(document.body).toString().replace("1.0.0", "1.0.1")) };
}

function resigned(namespace: string): ReturnType<typeof signedBundle>["document"] {
  return signBytes(signedBundle().document.body, namespace, { pos: keys.pos });
}

function stolen(): typeof root {
  return trustedRoot({
    bundles: [
      { pattern: "pos*", keys: ["root2"], threshold: 1, epoch: 2, namespaces: ["shop"], kinds: ["*"] },
      ...ownEpochs(),
    ],
  });
}

/** The same key may still sign, but the epoch is higher. */
function ownEpochs(): {
  pattern: string;
  keys: string[];
  threshold: number;
  epoch: number;
  namespaces: string[];
  kinds: string[];
}[] {
  return [{ pattern: "pos", keys: ["pos"], threshold: 1, epoch: 2, namespaces: ["shop"], kinds: ["*"] }];
}

function floors(): ReturnType<typeof siteDocument> {
  return siteDocument({ floors: { pos: [1, 2] } });
}

function manySignatures(): Map<string, string> {
  return new Map(Array.from({ length: 33 }, (_value, index) => [`k${index}`, ""]));
}
