import { parseArgs } from "node:util";
import { TREE, withCheckout } from "./checkout.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { processorMs } from "./processor-time.ts";

const RELEASE = { name: "npm test of 0.4.0", commit: "f7ee399d" };
const GOAL = 0.5;

/** The processor time of `npm test`, against that of a release. It needs the npm registry. */
export async function testSuite(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "3" } } });
  const [runs, before] = [Number(values.runs), machine()];
  const samples = { current: [] as number[], released: [] as number[] };
  await withCheckout(RELEASE.commit, async (released) => {
    for (let run = 0; run < runs; run += 1) {
      samples.current.push(await processorMs(["npm", "test"], { cwd: TREE }));
      samples.released.push(await processorMs(["npm", "test"], { cwd: released }));
    }
  });
  const peer = { name: RELEASE.name, value: percentile(samples.released, 0.5) };
  const goal = { of: "median", atMost: GOAL * peer.value } as const;
  const figures = [figureOf("npm test", "ms", samples.current, { peer, goal })];
  return { name: "test-suite", machine: before, runs, figures };
}
