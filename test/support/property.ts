import * as fc from "fast-check";

/**
 * Property tests use the same cases in each run. SKERRY_SEED=N gives others; a failure prints its
 * seed.
 */
fc.configureGlobal({ seed: Number(process.env["SKERRY_SEED"] ?? 1) });

const SURROGATES = { first: 0xd800, count: 0x800 };

/**
 * Any Unicode character, like the unit "binary" of `fc.string`. For that unit, fast-check takes
 * seconds to build a map of all characters, and keeps it in memory.
 */
export const anyCharacter: fc.Arbitrary<string> = fc
  .nat(0x10ffff - SURROGATES.count)
  .map((index) => String.fromCodePoint(index < SURROGATES.first ? index : index + SURROGATES.count));

/** Draws values evenly, where fast-check would prefer small ones. */
export function unbiasedSample<T>(arbitrary: fc.Arbitrary<T>, numRuns: number): Promise<T[]> {
  return fc.sample<T>(arbitrary, { numRuns, plugins: [fc.unbiased()] });
}

export { fc };
