import { describe, expect, it } from "vitest";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { extendRootChain } from "../../../shared/verify/root-chain.ts";
import { line, rootDocument, signedRoot } from "../../support/fleet.ts";

/** Each root has its own key, so each is a rotation. */
const owner = (number: number): PrivateKey => ed25519FromSeed(new Uint8Array(32).fill(50 + number));

function rootOf(number: number, changes: Partial<RootDocument> = {}, signers = [number - 1, number]): SignedDocument {
  const rights: Partial<RootDocument> = {
    number,
    keys: { ...rootDocument().keys, owner: line(owner(number)) },
    roles: { ...rootDocument().roles, root: { keys: ["owner"], threshold: 1 } },
  };
  return signedRoot({ ...rights, ...changes }, Object.fromEntries(signers.map((each) => [`k${each}`, owner(each)])));
}

const CHAIN = [1, 2, 3, 4, 5, 6].map((number) => rootOf(number));
const [FIRST = rootOf(1)] = CHAIN;
const PINNED = sha256Hex(FIRST.body);
const NOTHING: ReadonlyMap<number, TrustedRoot> = new Map();

function heldUpTo(number: number): ReadonlyMap<number, TrustedRoot> {
  const { newRoots } = extendRootChain(NOTHING, CHAIN.slice(0, number), PINNED);
  return new Map(newRoots.map(({ root }) => [root.document.number, root]));
}

function offer(accepted: ReadonlyMap<number, TrustedRoot>, offered: readonly SignedDocument[]) {
  const { newRoots, refused } = extendRootChain(accepted, offered, PINNED);
  return { numbers: newRoots.map(({ root }) => root.document.number), code: refused?.code, words: refused?.message };
}

describe("a chain of roots", () => {
  it("is extended by all rotations that a reader has missed", () => {
    expect(offer(heldUpTo(1), CHAIN)).toEqual({ numbers: [2, 3, 4, 5, 6] });
    expect(offer(NOTHING, CHAIN)).toEqual({ numbers: [1, 2, 3, 4, 5, 6] });
  });

  it("may be offered again, in whole or in part", () => {
    expect(offer(heldUpTo(6), CHAIN)).toEqual({ numbers: [] });
    expect(offer(heldUpTo(2), [...CHAIN.slice(2, 4), ...CHAIN.slice(2, 4)])).toEqual({ numbers: [3, 4] });
    expect(offer(heldUpTo(2), [])).toEqual({ numbers: [] });
  });

  it("ignores roots before the pinned one", () => {
    expect(offer(NOTHING, [rootOf(1, { number: 9 }, [1]), ...CHAIN])).toMatchObject({ numbers: [1, 2, 3, 4, 5, 6] });
  });

  const other = { createdAt: "2026-11-01T09:00:00Z" };
  it.each<[string, () => ReturnType<typeof offer>, { numbers: number[]; code: string; words: RegExp }]>([
    [
      "without the pinned root",
      () => offer(NOTHING, CHAIN.slice(1)),
      { numbers: [], code: "root-chain", words: /no root with the pinned digest/ },
    ],
    [
      "with a fork of the newest",
      () => offer(heldUpTo(2), [FIRST, rootOf(2, other)]),
      { numbers: [], code: "root-chain", words: /there is another root 2 / },
    ],
    [
      "with a fork by keys that have left since",
      () => offer(heldUpTo(6), [FIRST, rootOf(2, other), ...CHAIN.slice(2)]),
      { numbers: [], code: "root-chain", words: /there is another root 2 / },
    ],
    [
      "with a fork of the pinned one",
      () => offer(heldUpTo(3), [rootOf(1, other, [1])]),
      { numbers: [], code: "root-chain", words: /there is another root 1 / },
    ],
    [
      "with a number twice",
      () => offer(heldUpTo(1), [...CHAIN.slice(0, 3), rootOf(3, other), ...CHAIN.slice(3)]),
      { numbers: [2, 3], code: "root-chain", words: /there is another root 3 / },
    ],
    [
      "with a gap that its keys do not bridge",
      () => offer(heldUpTo(1), CHAIN.slice(2)),
      { numbers: [], code: "threshold", words: /role root/ },
    ],
    [
      "with a gap that its keys would bridge",
      () => offer(heldUpTo(1), [rootOf(3, {}, [1, 3])]),
      { numbers: [], code: "root-chain", words: /root 3 does not follow root 1/ },
    ],
    [
      "with a second root by an unknown key",
      () => offer(heldUpTo(2), [FIRST, rootOf(2, other, [9])]),
      { numbers: [], code: "threshold", words: /role root/ },
    ],
    [
      "with a root of another fleet",
      () => offer(heldUpTo(1), [rootOf(2, { fleet: "ships" })]),
      { numbers: [], code: "fleet", words: /the root is of fleet ships/ },
    ],
  ])("is refused %s, and keeps its valid roots", (_title, run, { words, ...expected }) => {
    const result = run();
    expect(result).toMatchObject(expected);
    expect(result.words).toMatch(words);
  });
});
