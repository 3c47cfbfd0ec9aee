/**
 * `npm run demo`: a fleet on this machine. Plays the first two parts of the story, and keeps
 * running. With `--exit` it plays all parts, and the exit code is 0 if all succeed. Options:
 * `--sites N` (3 to 12), `--k8s real`, `--kubernetes oldest|newest`.
 */
import { formatError } from "../../../shared/errors.ts";
import { parseOptions } from "../../support/parse-options.ts";
import { closeWith } from "../../support/run-vitest.ts";
import { labClusters, realClusters } from "./clusters.ts";
import { startControls } from "./controls.ts";
import { leak } from "./leak.ts";
import { type Stage, setStage } from "./stage.ts";
import { type Part, ROLLOUT, STORY } from "./story.ts";
import { Undo } from "./undo.ts";

const { values } = parseOptions({
  options: {
    exit: { type: "boolean", default: false },
    sites: { type: "string" },
    k8s: { type: "string", default: "lab" },
    kubernetes: { type: "string", default: "prebuilt" },
  },
});

const real = values.k8s === "real";
const siteCount = Number(values.sites ?? (real ? 3 : 6));
if (!Number.isInteger(siteCount) || siteCount < 3 || siteCount > 12) fail("--sites must be 3 to 12");
if (values.k8s !== "lab" && !real) fail("--k8s must be lab or real");
if (!/^(?:prebuilt|oldest|newest)$/.test(values.kubernetes)) fail("--kubernetes must be prebuilt, oldest or newest");
process.env["SKERRY_KUBERNETES"] = values.kubernetes;

/** With these labels, the hub shows the sites on its map. Even ones are in the region `north`. */
const TOWNS = [
  { lat: "54.32", lon: "10.13" },
  { lat: "48.14", lon: "11.58" },
  { lat: "53.55", lon: "9.99" },
  { lat: "48.78", lon: "9.18" },
  { lat: "52.52", lon: "13.40" },
  { lat: "50.11", lon: "8.68" },
];

const say = (text: string) => process.stdout.write(`   ${text}\n`);
const undo = new Undo();
let leaving = false;
process.once("SIGINT", () => void leave(0));
process.once("SIGTERM", () => void leave(0));

try {
  process.stdout.write(
    `Skerry demo: ${siteCount} sites with ${real ? "real" : "simulated"} Kubernetes API servers, all on 127.0.0.1\n\n`,
  );
  const clusters = await (real ? realClusters : labClusters)(siteCount, undo);
  const stage = await setStage({ clusters, rollout: ROLLOUT, say, undo });
  for (const [index, site] of stage.sites.entries()) Object.assign(site.labels, TOWNS[index % TOWNS.length]);
  const parts = values.exit ? [...STORY, ...(real ? [] : [leak])] : STORY.slice(0, 2);
  let passed = 0;
  for (const [index, part] of parts.entries()) {
    if (!(await playOne(index + 1, part, stage))) break;
    passed += 1;
  }
  if (values.exit || passed < parts.length) {
    closeWith({ passed, failed: passed < parts.length ? 1 : 0, skipped: Math.max(0, parts.length - passed - 1) });
    if (passed < parts.length) say(`the logs are in ${stage.dir} until this program ends`);
    await leave(process.exitCode === 0 ? 0 : 1);
  }
  const controls = await startControls(stage, { canCrash: !real });
  undo.add(controls.stop);
  process.stdout.write(controls.help);
} catch (error) {
  // The clean-up makes all pending checks fail.
  if (!leaving) process.stderr.write(`${formatError(error)}\n`);
  await leave(1);
}

async function playOne(number: number, part: Part, stage: Stage): Promise<boolean> {
  const start = performance.now();
  process.stdout.write(`\n${number}. ${part.title}\n`);
  try {
    await part.play(stage, say);
    process.stdout.write(`   ok, ${((performance.now() - start) / 1000).toFixed(1)} s\n`);
    return true;
  } catch (error) {
    process.stdout.write(`   FAILED: ${error instanceof Error ? error.message : String(error)}\n`);
    return false;
  }
}

async function leave(code: number): Promise<never> {
  leaving = true;
  await undo.all();
  process.exit(code);
}

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}
