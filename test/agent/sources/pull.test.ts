import { beforeEach, describe, expect, it } from "vitest";
import { RenderedBundleCache } from "../../../agent/sources/rendered-bundles.ts";
import { loadTrust } from "../../../agent/sources/trust.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import type { Source } from "../../../shared/source/source.ts";
import { configMap, keys, line, rootDocument, signedBundle, signedRoot, signedSite } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { unsealing } from "../../support/secrets.ts";
import { pullingSite } from "./site.ts";

let site: ReturnType<typeof pullingSite>;
beforeEach(() => {
  site = pullingSite();
});

/** Counts the calls of one method of a source. */
function counted(source: Source, of: keyof Source): () => number {
  let calls = 0;
  const call = source[of] as (...given: unknown[]) => unknown;
  Object.assign(source, {
    [of]: (...given: unknown[]) => {
      calls += 1;
      return call(...given);
    },
  });
  return () => calls;
}

const v = (seq: number) => signedBundle({ seq }, [configMap("till", { greeting: `v${seq}` })]);
const code = async (run: Promise<unknown>) =>
  run.then(
    () => "ended well",
    (error: AppError) => error.code,
  );

/** A stored version, rendered with the first record. */
const opened = (seq: number) =>
  new RenderedBundleCache(site.cache, "s-1", unsealing).get(
    { digest: v(seq).digest, record: 1, values: "", given: {} },
    site.trust(),
  );

describe("a first pull", () => {
  it("fetches the root, the record and the two newest versions", async () => {
    for (const seq of [1, 2, 3]) site.publish(v(seq));
    await site.pull();
    expect(site.trust().root?.document.number).toBe(1);
    expect(site.trust().record?.number).toBe(1);
    expect(site.complete()).toEqual(["1.1.0", "1.2.0"]);
    expect(opened(3)).toMatchObject({ rendered: { objects: [{ object: { data: { greeting: "v3" } } }] } });
    expect(site.told()).toEqual([]);
  });

  it("ignores bundles that the record does not name", async () => {
    site.publish(v(1));
    site.publish(signedBundle({ name: "pos-two" }), "pos-two");
    await site.pull();
    expect(site.cache.versions().map((version) => version.bundle)).toEqual(["pos"]);
  });

  it("fails where the source has another root than the pinned one", async () => {
    site.publishRoot(1, signedRoot({ createdAt: "2026-11-01T09:00:00Z" }));
    expect(await code(site.pull())).toBe("not-found");
    expect(site.cache.roots()).toEqual([]);
  });

  it("fetches no version without a valid record", async () => {
    site.publishRecord(signedSite({ reportKeys: [line(keys.stranger)] }));
    site.publish(v(1));
    await site.pull();
    expect([site.trust().record, site.complete(), site.told()]).toEqual([null, [], ["record"]]);
    site.publishRecord(signedSite({ number: 2 }));
    await site.pull();
    expect(site.complete()).toEqual(["1.0.0"]);
  });
});

describe("a later pull", () => {
  it("fetches all new versions, and nothing where nothing changed", async () => {
    site.publish(v(1));
    await site.pull();
    const reads = counted(site.source, "versions");
    await site.pull();
    expect(reads()).toBe(0);
    for (const seq of [2, 3, 4]) site.publish(v(seq));
    await site.pull();
    expect(site.complete()).toEqual(["1.0.0", "1.1.0", "1.2.0", "1.3.0"]);
  });

  it("fetches an older version when it is needed", async () => {
    for (const seq of [1, 2, 3, 4]) site.publish(v(seq));
    await site.pull();
    expect(site.complete()).toEqual(["1.2.0", "1.3.0"]);
    await site.pull({ pos: [v(1).digest] });
    expect(site.complete()).toEqual(["1.0.0", "1.2.0", "1.3.0"]);
  });

  it("fetches a deleted version again", async () => {
    site.publish(v(1));
    await site.pull();
    site.cache.deleteVersion(v(1).digest);
    await site.pull({ pos: [v(1).digest] });
    expect(site.complete()).toEqual(["1.0.0"]);
  });

  it("fetches only the files that are missing", async () => {
    const both = (text: string) => [configMap("till"), configMap("other", { text })];
    site.publish(signedBundle({ seq: 1 }, both("a")));
    await site.pull();
    const asked: string[] = [];
    const blobs = site.source.blobs.bind(site.source);
    site.source.blobs = (ref, wanted) => {
      asked.push(...wanted.map((file) => file.path));
      return blobs(ref, wanted);
    };
    site.publish(signedBundle({ seq: 2 }, both("b")));
    await site.pull();
    expect(asked).toEqual(["1-other.json"]);
    expect(site.complete()).toEqual(["1.0.0", "1.1.0"]);
  });
});

describe("a version is refused and reported once, and the others are fetched, with", () => {
  const bad: [string, string, () => void][] = [
    ["a changed file", "digest", () => site.publish(v(2), "pos", changedFiles())],
    ["a file that is too long", "digest", () => site.publish(v(2), "pos", changedFiles("and more"))],
    ["a missing file", "not-found", () => site.publish(v(2), "pos", new Map())],
    [
      "signed by a stranger",
      "threshold",
      () => site.publish(signedBundle({ seq: 2 }, undefined, { pos: keys.stranger })),
    ],
    ["the number of another version", "equivocation", () => site.publish(signedBundle({ seq: 1, version: "1.0.1" }))],
    [
      "a scope without this site",
      "scope",
      () => site.publish(signedBundle({ seq: 2, scope: [{ sites: { ring: "shop" } }] })),
    ],
    [
      "an object that it may not have",
      "privilege",
      () => site.publish(signedBundle({ seq: 2 }, [inNamespace("kube-system")])),
    ],
    ["a missing manifest", "not-found", () => site.commit("bundles/pos", { "README.md": "x" }, "1.1.0")],
    ["a requirement of a newer agent", "unsupported", () => site.publish(signedBundle({ seq: 2, minAgent: "99.0.0" }))],
  ];

  it.each(bad)("%s: %s", async (_title, expected, publishBad) => {
    site.publish(v(1));
    await site.pull();
    publishBad();
    site.publish(v(3));
    await site.pull();
    expect(site.complete()).toEqual(["1.0.0", "1.2.0"]);
    expect(site.told()).toEqual([expected]);
    site.publish(v(4));
    await site.pull();
    await site.pull({ pos: [v(2).digest] });
    expect(site.complete()).toEqual(["1.0.0", "1.2.0", "1.3.0"]);
    expect(site.told()).toEqual([expected]);
  });

  it("checks it again under a newer record", async () => {
    site.publish(signedBundle({ scope: [{ sites: { ring: "shop" } }] }));
    await site.pull();
    expect([site.complete(), site.told()]).toEqual([[], ["scope"]]);
    site.publishRecord(signedSite({ number: 2, labels: { ring: "shop" } }));
    await site.pull();
    expect([site.complete(), site.cache.refusals()]).toEqual([["1.0.0"], []]);
  });

  it("checks it again under a newer root", async () => {
    site.publish(signedBundle({}, undefined, { pos: keys.stranger }));
    await site.pull();
    const bundles = delegatedTo("stranger");
    site.publishRoot(2, signedRoot({ number: 2, bundles }));
    await site.pull();
    expect([site.complete(), site.cache.refusals()]).toEqual([["1.0.0"], []]);
  });
});

describe("a network failure", () => {
  it("is thrown, and refuses nothing", async () => {
    site.publish(v(1));
    site.faults.cut = true;
    expect(await code(site.pull())).toBe("unreachable");
    expect([site.cache.refusals(), site.told()]).toEqual([[], []]);
    site.faults.cut = false;
    await site.pull();
    expect(site.complete()).toEqual(["1.0.0"]);
  });

  it("keeps the files that were fetched before", async () => {
    const made = signedBundle(
      {},
      ["a", "b", "c"].map((name) => configMap(name)),
    );
    site.publish(made);
    const blobs = site.source.blobs.bind(site.source);
    const asked: number[] = [];
    site.source.blobs = async function* (ref, wanted) {
      asked.push(wanted.length);
      for await (const chunk of blobs(ref, wanted)) {
        if (asked.length === 1 && chunk.path === "2-c.json") throw new AppError("unreachable", "cut");
        yield chunk;
      }
    };
    expect(await code(site.pull())).toBe("unreachable");
    expect([site.complete(), site.cache.refusals()]).toEqual([[], []]);
    await site.pull();
    expect([site.complete(), asked]).toEqual([["1.0.0"], [3, 1]]);
  });
});

describe("a first download of 500 small files", () => {
  const objects = Array.from({ length: 500 }, (_value, n) => configMap(`till-${n}`, { text: "x".repeat(500) }));

  it("stores them in a few transactions", async () => {
    const commits: string[] = [];
    site = pullingSite((effect, place) => place === "after" && commits.push(effect));
    site.publish(signedBundle({}, objects));
    await site.pull();
    expect(site.complete()).toEqual(["1.0.0"]);
    expect(commits.length).toBeLessThanOrEqual(10);
  });

  it("keeps the earlier batches, and no incomplete version, if the power fails in a later batch", async () => {
    let batches = 0;
    let hasPower = true;
    site = pullingSite((effect, place) => {
      if (effect === "store.saveBlob" && place === "between" && (batches += 1) === 2) hasPower = false;
      if (!hasPower) throw new Error("power cut");
    });
    const made = signedBundle({}, objects);
    const stored = () => [...made.checked.keys()].filter((sha256) => site.cache.hasBlob(sha256)).length;
    site.publish(made);
    await expect(site.pull()).rejects.toThrow("power cut");
    expect([site.complete(), stored() > 100, stored() < 500]).toEqual([[], true, true]);
    hasPower = true;
    await site.pull();
    expect([site.complete(), stored()]).toEqual([["1.0.0"], 500]);
  });
});

describe("roots", () => {
  const withRoot2 = { ...rootDocument().roles, root: { keys: ["root2"], threshold: 1 } };

  it("are accepted one by one over changes of keys", async () => {
    await site.pull();
    site.publishRoot(2, signedRoot({ number: 2, roles: withRoot2 }, { root: keys.root, root2: keys.root2 }));
    site.publishRoot(3, signedRoot({ number: 3, roles: withRoot2 }, { root2: keys.root2 }));
    await site.pull();
    expect(site.trust().root?.document.number).toBe(3);
    const again = loadTrust(site.cache, site.identity, quiet);
    expect([...again.roots.keys()]).toEqual([1, 2, 3]);
    expect(again.record?.number).toBe(1);
  });

  it("stop at the first invalid one, which is reported once", async () => {
    site.publishRoot(2, signedRoot({ number: 2, roles: withRoot2 }, { root2: keys.root2 }));
    site.publishRoot(3, signedRoot({ number: 3 }));
    await site.pull();
    await site.pull();
    expect([site.trust().root?.document.number, site.told()]).toEqual([1, ["threshold"]]);
  });

  it("before the pinned one are ignored", async () => {
    const later = pullingSite();
    const pinned = signedRoot({ number: 2, createdAt: "2026-11-01T10:00:00Z" });
    later.publishRoot(2, pinned);
    later.identity.rootDigest = sha256Hex(pinned.body);
    await later.pull();
    expect([...later.trust().roots.keys()]).toEqual([2]);
  });

  it("that are old still verify the versions that they accepted", async () => {
    site.publish(v(1));
    await site.pull();
    const bundles = delegatedTo("root2");
    site.publishRoot(2, signedRoot({ number: 2, bundles }));
    await site.pull();
    expect(opened(1)?.manifest.version).toBe("1.0.0");
  });
});

describe("the record", () => {
  it("is never replaced by an older one", async () => {
    await site.pull();
    site.publishRecord(signedSite({ number: 3 }));
    await site.pull();
    site.publishRecord(signedSite({ number: 2 }));
    await site.pull();
    expect([site.trust().record?.number, site.told()]).toEqual([3, ["record"]]);
  });

  it("with a known number changes nothing", async () => {
    await site.pull();
    site.publishRecord(signedSite({ labels: { ring: "shop" } }));
    await site.pull();
    expect(site.trust().record?.labels).toEqual({ ring: "lab" });
  });

  it("for a newer root is accepted together with that root", async () => {
    await site.pull();
    site.publishRecord(signedSite({ number: 2, root: 2 }));
    await site.pull();
    expect([site.trust().record?.number, site.told()]).toEqual([1, ["root-chain"]]);
    site.publishRoot(2, signedRoot({ number: 2 }));
    await site.pull();
    expect(site.trust().record?.number).toBe(2);
  });
});

function changedFiles(more = ""): Map<string, Uint8Array> {
  return new Map(
    [...v(2).files].map(([path, bytes]) => [
      path,
      Buffer.from(Buffer.from(bytes).toString().replace("v2", "v9") + more),
    ]),
  );
}

function inNamespace(namespace: string): ReturnType<typeof configMap> {
  return { ...configMap("till"), metadata: { name: "till", namespace } };
}

function delegatedTo(key: string): ReturnType<typeof rootDocument>["bundles"] {
  return [{ pattern: "pos*", keys: [key], threshold: 1, epoch: 1, namespaces: ["shop"], kinds: ["*"] }];
}

it("keeps only the last few rendered versions in memory", async () => {
  site.publish(v(1));
  await site.pull();
  const contents = new RenderedBundleCache(site.cache, "s-1", unsealing);
  const get = (values: string) => contents.get({ digest: v(1).digest, record: 1, values, given: {} }, site.trust());
  const [running, first] = [get(""), get("0")];
  for (const values of ["1", "2", "3", "4"]) {
    const content = get(values);
    expect([get("") === running, get(values) === content]).toEqual([true, true]);
  }
  expect(get("0") === first).toBe(false);
});
