import { execFile, execFileSync } from "node:child_process";
import { join } from "node:path";
import { TREE, withCheckout } from "./checkout.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "./figures.ts";

export const COMPARE_HELP: string = `npm run bench -- compare COMMIT TIMES NAME [options of that bench]

Runs the bench NAME of this tree and that of COMMIT so many times, and compares the medians. The
goal is that no time is longer than with COMMIT. Both run at the same time, so that other work on
the machine slows them down alike. For a bench with one thread, put \`taskset -c 0\` before the
command, because two cores can differ in speed. It needs the npm registry.

For \`fleet\`, the bench of this tree measures both hubs, so that their sites send the same messages.
The two hubs take turns, because one fleet already keeps two cores busy.
`;

type Pair = [own: Figure[], other: Figure[]];

/** The comparison that `COMPARE_HELP` describes. */
export async function compare([commit = "", times = "", ...bench]: string[]): Promise<BenchResult> {
  if (!/^[1-9]\d*$/.test(times) || bench.length === 0) throw new Error(`usage: ${COMPARE_HELP}`);
  const before = machine();
  const pairOf = bench[0] === "fleet" && !bench.includes("--simulated") ? fleetsInTurns : benchesAtOnce;
  const pairs: Pair[] = [];
  await withCheckout(commit, async (other) => {
    execFileSync(process.execPath, ["build.ts"], { cwd: other });
    while (pairs.length < Number(times)) pairs.push(await pairOf(other, bench));
  });
  const figures = (pairs[0]?.[0] ?? []).map(({ name, unit, goal }, index) => {
    const medians = (side: 0 | 1) =>
      pairs.map((pair) => {
        const figure = pair[side][index];
        if (figure?.name !== name) throw new Error(`the bench of ${commit} does not measure "${name.trim()}"`);
        return figure.median;
      });
    const peer = { name: commit, value: percentile(medians(1), 0.5) };
    return figureOf(name, unit, medians(0), {
      peer,
      ...(unit === "ms" && { goal: { of: "median", atMost: peer.value } }),
      ...(goal !== undefined && "atLeast" in goal && { goal: { of: "median", atLeast: peer.value } }),
    });
  });
  return { name: `${bench.join(" ")}, against ${commit}`, machine: before, runs: pairs.length, figures };
}

function benchesAtOnce(other: string, bench: readonly string[]): Promise<Pair> {
  return Promise.all([figuresOf(TREE, bench), figuresOf(other, bench)]);
}

async function fleetsInTurns(other: string, bench: readonly string[]): Promise<Pair> {
  const withHubOf = (tree: string) => figuresOf(TREE, [...bench, "--hub", join(tree, "dist/skerry-hub.js")]);
  return [await withHubOf(TREE), await withHubOf(other)];
}

/** A bench that misses one of its own goals exits with 1, but still prints its figures. */
function figuresOf(tree: string, bench: readonly string[]): Promise<Figure[]> {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, ["test/bench/run.ts", ...bench, "--json"], { cwd: tree }, (error, stdout) => {
      if (stdout === "") reject(error);
      else resolve((JSON.parse(stdout) as BenchResult).figures);
    });
  });
}
