import { parseArgs } from "node:util";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "./figures.ts";
import { emptyFleet, FILES } from "./wire-fleet.ts";

/** As a multiple of the build. */
const GOAL = 2;
const VERSIONS = { "1.0.0": "a first version", "1.0.1": "one changed line" };

interface Cost {
  ms: number;
  /** Of all threads of this process, without `git`. */
  cpuMs: number;
}

/**
 * `skerry bundle publish --to FOLDER` for a bundle of 2,000 files, compared with `skerry bundle
 * build` of the same version. A hub writes its mirror with the same code.
 */
export async function mirrorBench(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "5" } } });
  const runs = Number(values.runs);
  const before = machine();
  const samples: { version: string; build: Cost; publish: Cost }[] = [];
  const { skerry, commit, mirror, remove } = await emptyFleet();
  try {
    for (let run = 0; run < runs; run += 1) {
      // No file of a run is in the mirror already.
      const greetings = Array.from({ length: FILES }, (_, index) => `hello ${run} ${index}`);
      const bundle = `pos-${run}`;
      for (const version of Object.keys(VERSIONS)) {
        commit(bundle, version, greetings.with(0, `${bundle} ${version}`));
        const build = await costOf(() => skerry("bundle", "build", `bundles/${bundle}`));
        await skerry("bundle", "sign", `${bundle}@${version}`, "--key", "../ada");
        await skerry("bundle", "publish", `${bundle}@${version}`);
        const publish = await costOf(() => skerry("bundle", "publish", `${bundle}@${version}`, "--to", mirror));
        samples.push({ version, build, publish });
      }
    }
  } finally {
    remove();
  }
  const figures = Object.entries(VERSIONS).flatMap(([version, name]) => {
    const own = samples.filter((sample) => sample.version === version);
    const figure = (words: string, key: keyof Cost): Figure => {
      const builds = own.map(({ build }) => build[key]);
      const publishes = own.map(({ publish }) => publish[key]);
      const value = percentile(builds, 0.5);
      const goal = { of: "median", atMost: GOAL * value } as const;
      return figureOf(`${name}: ${words}`, "ms", publishes, { peer: { name: "its build", value }, goal });
    };
    return [figure("into a mirror", "ms"), figure("processor time of that", "cpuMs")];
  });
  return { name: `mirror (${FILES} files)`, machine: before, runs, figures };
}

async function costOf(work: () => Promise<void>): Promise<Cost> {
  const [start, cpu] = [performance.now(), process.cpuUsage()];
  await work();
  const { user, system } = process.cpuUsage(cpu);
  return { ms: performance.now() - start, cpuMs: (user + system) / 1000 };
}
