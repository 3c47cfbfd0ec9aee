import path from "node:path";
import { AppError, formatError } from "../../shared/errors.ts";
import { type Counts, closeWith, runVitest } from "../support/run-vitest.ts";
import { parseSuiteArgs } from "../support/suite-args.ts";
import { releaseNamed } from "./binaries.ts";
import { startControlPlane } from "./cluster.ts";

/**
 * `npm run test:k8s [-- --kubernetes oldest|newest] [--sites N] [--long] [FILTER...]`: the tests on
 * a real control plane. Exits 1 where a test failed, none ran, or there is no control plane.
 */

async function main(): Promise<Counts> {
  const { values, selection } = parseSuiteArgs({
    sites: { type: "string", default: "3" },
    kubernetes: { type: "string", default: "prebuilt" },
    long: { type: "boolean" },
  });
  if (!/^[1-3]$/.test(values.sites)) throw new AppError("usage", `--sites ${values.sites}`, { fix: "1, 2 or 3" });
  if (values.long) process.env["SKERRY_K8S_LONG"] = "1";
  // The tests take kubectl from there, too.
  process.env["SKERRY_KUBERNETES"] = releaseNamed(values.kubernetes);
  const plane = await startControlPlane({ sites: Number(values.sites) });
  try {
    for (const leg of plane.cannotRun) process.stdout.write(`cannot run here: ${leg}\n`);
    process.env["SKERRY_K8S_SITES"] = plane.sitesFile;
    return await runVitest(path.join(import.meta.dirname, "vitest.config.ts"), selection);
  } finally {
    await plane.stop();
  }
}

let counts: Counts;
try {
  counts = await main();
} catch (error) {
  process.stderr.write(`${formatError(error)}\n`);
  counts = { passed: 0, failed: 1, skipped: 0 };
}
closeWith(counts);
