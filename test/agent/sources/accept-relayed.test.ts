import { beforeEach, describe, expect, it } from "vitest";
import { openTrust } from "../../../agent/hub-link/messages.ts";
import { acceptRelayedTrust } from "../../../agent/sources/accept-trust.ts";
import { NO_TRUST, type SiteIdentity, type Trust } from "../../../agent/sources/trust.ts";
import { trustFrame } from "../../../hub/messages/trust-frame.ts";
import { type TrustMessage, toRelay } from "../../../shared/contract/messages/relayed-documents.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { keys, line, NOW, rootDocument, signedHead, signedRoot, signedSite } from "../../support/fleet.ts";
import { box, unsealing } from "../../support/secrets.ts";

const identity: SiteIdentity = {
  site: "s-1",
  reportKey: line(keys.report),
  box: box.recipient,
  rootDigest: sha256Hex(signedRoot().body),
  unseal: unsealing,
};
const withHead = {
  roles: { ...rootDocument().roles, head: { keys: ["head"], threshold: 1 } },
  head: { freshFor: "3d" },
};

let cache: ReturnType<typeof inMemoryAgentStore>;
let trust: Trust;

beforeEach(() => {
  cache = inMemoryAgentStore();
  trust = NO_TRUST;
  take({ roots: [signedRoot()], record: signedSite({ number: 2 }) });
  expect(held()).toEqual({ root: 1, record: 2, head: null });
});

interface Sent {
  roots?: readonly SignedDocument[];
  record?: SignedDocument;
  head?: SignedDocument;
}

function messageOf({ roots = [], record, head }: Sent): TrustMessage {
  return {
    roots: roots.map(toRelay),
    ...(record === undefined ? {} : { record: toRelay(record) }),
    ...(head === undefined ? {} : { head: toRelay(head) }),
  };
}

function take(sent: Sent): void {
  trust = acceptRelayedTrust({ store: cache, source: "hub", now: NOW, count: 0 }, identity, trust, messageOf(sent));
}

const held = () => ({
  root: trust.root?.document.number ?? null,
  record: trust.record?.number ?? null,
  head: trust.head?.number ?? null,
});
/** Codes of the refusals since the last call. */
const told = () => {
  const codes = cache.nextEventBatch(100).flatMap(({ kind, code }) => (kind === "refused" ? [code] : []));
  cache.acknowledge({ report: 0, event: cache.nextEventBatch(100).at(-1)?.number ?? 0, frame: new Uint8Array([1]) }, 1);
  return codes;
};

/** A chain in which each root has a new key, and is signed by the old and the new one. */
function rotations(): SignedDocument[] {
  const named = ["root", "root2", "head", "move", "pos2", "stranger"] as const;
  return [2, 3, 4, 5, 6].map((number) => {
    const [before, after] = [named[number - 2] ?? "root", named[number - 1] ?? "root"];
    const roles = { ...rootDocument().roles, root: { keys: [after], threshold: 1 } };
    return signedRoot({ number, roles }, { [before]: keys[before], [after]: keys[after] });
  });
}

describe("roots", () => {
  it("accepts five roots at once, each with new keys", () => {
    take({ roots: rotations() });
    expect(held()).toMatchObject({ root: 6, record: 2 });
    expect(cache.roots()).toHaveLength(6);
    expect(told()).toEqual([]);
  });

  it("stores the signed bytes of the message", () => {
    const roots = [signedRoot(), ...rotations()].map((document, index) => ({ number: index + 1, document }));
    const record = { number: 3, document: signedSite({ number: 3, root: 6 }) };
    const frame = trustFrame({ root: 1, record: 2, head: 0 }, { roots, record, head: null });
    if (frame === null) throw new Error("nothing is relayed");
    const message = openTrust(frame, { fleet: "shops", site: "s-1" });
    trust = acceptRelayedTrust({ store: cache, source: "hub", now: NOW, count: 0 }, identity, trust, message);
    expect(held()).toMatchObject({ root: 6, record: 3 });
    expect(cache.roots().map(({ body }) => sha256Hex(body))).toEqual(
      roots.map(({ document }) => sha256Hex(document.body)),
    );
  });

  it("refuses a forged root, and keeps those before it", () => {
    const [second, third = signedRoot()] = rotations();
    const forged = { body: third.body, signatures: signedRoot({ number: 3 }, { root: keys.stranger }).signatures };
    take({ roots: second === undefined ? [] : [second, forged] });
    expect(held()).toMatchObject({ root: 2, record: 2 });
    expect(told()).toHaveLength(1);
  });

  it("ignores roots after a gap", () => {
    take({ roots: rotations().slice(1) });
    expect(held()).toMatchObject({ root: 1 });
    expect(told()).toHaveLength(1);
  });

  it("ignores known roots without a refusal", () => {
    const sent = { roots: rotations(), record: signedSite({ number: 3 }) };
    take(sent);
    const before = trust;
    take(sent);
    take({ roots: rotations().slice(0, 2), record: signedSite({ number: 3 }) });
    expect(trust).toBe(before);
    expect(told()).toEqual([]);
  });

  it("accepts a record that is signed with the new keys of the same message", () => {
    const roles = { ...rootDocument().roles, site: { keys: ["stranger"], threshold: 1 } };
    take({ roots: [signedRoot({ number: 2, roles })] });
    expect(held()).toMatchObject({ root: 2, record: null });
    take({ record: signedSite({ number: 3 }, keys.stranger) });
    expect(held()).toMatchObject({ root: 2, record: 3 });
  });

  it("starts with the pinned root", () => {
    [cache, trust] = [inMemoryAgentStore(), NO_TRUST];
    take({ roots: rotations() });
    expect(held()).toEqual({ root: null, record: null, head: null });
    take({ roots: [signedRoot(), ...rotations()], record: signedSite() });
    expect(held()).toMatchObject({ root: 6, record: 1 });
  });
});

describe("a record", () => {
  it.each([
    ["of another site", () => signedSite({ id: "s-2", number: 9 }), "record"],
    ["with a lower number", () => signedSite({ number: 1 }), "record"],
    ["with the same number and other content", () => signedSite({ number: 2, labels: {} }), "equivocation"],
    ["signed by an unknown key", () => signedSite({ number: 3 }, keys.stranger), "threshold"],
    ["without the site's report key", () => signedSite({ number: 3, reportKeys: [line(keys.stranger)] }), "record"],
    ["for a root that is missing", () => signedSite({ number: 3, root: 2 }), "root-chain"],
  ])("%s is refused, and told once however often it comes", (_words, document, code) => {
    take({ record: document() });
    take({ record: document() });
    expect(told()).toEqual([code]);
    expect(held()).toEqual({ root: 1, record: 2, head: null });
    expect(cache.latestRecord()?.number).toBe(2);
  });
});

describe("a head", () => {
  it("is accepted with its root, and never replaced by an older one", () => {
    take({ head: signedHead({ number: 5 }) });
    expect(held().head).toBeNull();
    take({ roots: [signedRoot({ number: 2, ...withHead })], head: signedHead({ number: 5 }) });
    expect(held()).toEqual({ root: 2, record: 2, head: 5 });
    take({ head: signedHead({ number: 4 }) });
    expect(held().head).toBe(5);
    expect(told()).toEqual(["rollback"]);
  });
});
