import { describe, expect, it } from "vitest";
import { BUNDLE_NAMESPACE } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { HEAD_NAMESPACE } from "../../../shared/contract/documents/fleet-head.ts";
import { ROLLOUT_AUTHORIZATION_NAMESPACE } from "../../../shared/contract/documents/rollout-authorization.ts";
import { ROOT_NAMESPACE } from "../../../shared/contract/documents/root.ts";
import { SITE_NAMESPACE } from "../../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../../shared/errors.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { verifyManifest } from "../../../shared/verify/bundle.ts";
import { verifyFleetHead } from "../../../shared/verify/fleet-head.ts";
import { verifyRolloutAuthorization } from "../../../shared/verify/rollout-authorization.ts";
import { extendRootChain } from "../../../shared/verify/root-chain.ts";
import { verifySiteRecord } from "../../../shared/verify/site-record.ts";
import {
  keys,
  rootDocument,
  signBytes,
  signedAuthorization,
  signedBundle,
  signedHead,
  signedRoot,
  signedSite,
  trustedRoot,
} from "../../support/fleet.ts";
import { fc } from "../../support/property.ts";

const role = (name: string) => ({ keys: [name], threshold: 1 });
const root = trustedRoot({
  roles: { ...rootDocument().roles, head: role("head"), move: role("move") },
  head: { freshFor: "2d" },
});
const sha256 = "a".repeat(64);

interface Opener {
  namespace: string;
  key: PrivateKey;
  sample: SignedDocument;
  open(document: SignedDocument): unknown;
}

const OPENERS: Readonly<Record<string, Opener>> = {
  root: {
    namespace: ROOT_NAMESPACE,
    key: keys.root,
    sample: signedRoot({ number: 2 }),
    open: (document) => {
      const { refused } = extendRootChain(new Map([[1, root]]), [document], sha256Hex(Buffer.from("none")));
      if (refused !== null) throw refused;
    },
  },
  bundle: {
    namespace: BUNDLE_NAMESPACE,
    key: keys.pos,
    sample: signedBundle({ variables: { TILLS: { type: "integer", default: 1, max: 3 } } }).document,
    open: (document) => verifyManifest(document, "pos", root),
  },
  record: {
    namespace: SITE_NAMESPACE,
    key: keys.site,
    sample: signedSite(),
    open: (document) => verifySiteRecord(document, "s-1", root),
  },
  head: {
    namespace: HEAD_NAMESPACE,
    key: keys.head,
    sample: signedHead({ newest: { pos: [1, 2] } }),
    open: (document) => verifyFleetHead(document, root, null),
  },
  move: {
    namespace: ROLLOUT_AUTHORIZATION_NAMESPACE,
    key: keys.move,
    sample: signedAuthorization({ name: "pos", number: 1, sha256 }),
    open: (document) => verifyRolloutAuthorization(document, "pos", sha256, root),
  },
};

/** Replaces any value anywhere in a document. */
function changed(value: unknown): fc.Arbitrary<unknown> {
  const other = fc.oneof(
    fc.jsonValue({ maxDepth: 2 }),
    fc.constantFrom("", "*", "__proto__", -1, 2 ** 53, null, [], {}),
  );
  if (typeof value !== "object" || value === null) return other;
  const entries = Object.entries(value);
  const below = entries.map(([key, member]) =>
    changed(member).map((next) => (Array.isArray(value) ? value.with(Number(key), next) : { ...value, [key]: next })),
  );
  const without = entries.map(([key]) => fc.constant(Object.fromEntries(entries.filter(([each]) => each !== key))));
  const more = fc.dictionary(fc.string(), other, { maxKeys: 2 }).map((extra) => ({ ...value, ...extra }));
  return fc.oneof(other, more, ...below, ...below, ...(Array.isArray(value) ? [] : without));
}

describe.each(Object.entries(OPENERS))("a %s", (_kind, { namespace, key, sample, open }) => {
  const value: unknown = JSON.parse(Buffer.from(sample.body).toString());
  const takenOrRefused = (document: SignedDocument) => {
    try {
      open(document);
    } catch (error) {
      expect(error).toBeInstanceOf(AppError);
      expect((error as AppError).code).not.toBe("internal");
    }
  };

  it("is accepted unchanged", () => {
    expect(() => open(sample)).not.toThrow();
  });

  it("that its owners signed is accepted or refused with a code, whatever it contains", async () => {
    await fc.assert(
      fc.property(changed(value), (other) =>
        takenOrRefused(signBytes(Buffer.from(canonicalJson(other)), namespace, { k: key })),
      ),
      { numRuns: 300 },
    );
  });

  it("of any bytes, signed or not, is accepted or refused with a code", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.string(), (body, text) => {
        takenOrRefused(signBytes(body, namespace, { k: key }));
        takenOrRefused({ body, signatures: new Map([["k", text]]) });
      }),
      { numRuns: 100 },
    );
  });
});
