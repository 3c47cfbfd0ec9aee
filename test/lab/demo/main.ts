/**
 * `npm run demo`: a fleet on this machine. Plays four parts of the story, and keeps
 * running. With `--exit` it plays all parts, and the exit code is 0 if all succeed. Options:
 * `--sites N` (3 to 12 real agents, or a retailer with 30 to 3,000 simulated sites),
 * `--k8s real`, `--kubernetes oldest|newest`.
 */
import { formatError } from "../../../shared/errors.ts";
import { isolateGit } from "../../support/isolate-git.ts";
import { parseOptions } from "../../support/parse-options.ts";
import { closeWith } from "../../support/run-vitest.ts";
import { labClusters, realClusters } from "./clusters.ts";
import { startControls } from "./controls.ts";
import { leak } from "./leak.ts";
import { lostLink } from "./lost-link.ts";
import { seatOperator } from "./operator.ts";
import { plannedWaves } from "./planned-waves.ts";
import { revert, withReleases } from "./releases.ts";
import { closedStores, retailer } from "./retailer.ts";
import { shopAt } from "./shops.ts";
import type { SimulatedFleet } from "./simulated-fleet.ts";
import { setStage, until } from "./stage.ts";
import { PATIENCE_MS, type Part, ROLLOUT, STORY } from "./story.ts";
import { badVersion, followGuide, quietDay, TROUBLE_GUIDE } from "./trouble.ts";
import { Undo } from "./undo.ts";
import { admitVisitor, type Visitor } from "./visitor.ts";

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
const isSimulated = siteCount >= 30 && siteCount <= 3_000;
if (!Number.isInteger(siteCount) || !(isSimulated || (siteCount >= 3 && siteCount <= 12)))
  fail("--sites must be 3 to 12 for real agents, or 30 to 3000 for simulated sites");
if (values.k8s !== "lab" && !real) fail("--k8s must be lab or real");
if (real && isSimulated) fail("--k8s real works with at most 12 sites");
if (!/^(?:prebuilt|oldest|newest)$/.test(values.kubernetes)) fail("--kubernetes must be prebuilt, oldest or newest");
process.env["SKERRY_KUBERNETES"] = values.kubernetes;
isolateGit();

const write = (text: string) => void process.stdout.write(text);
const say = (text: string) => write(`   ${text}\n`);
const undo = new Undo();
let leaving = false;
process.once("SIGINT", () => void leave(0));
process.once("SIGTERM", () => void leave(0));

try {
  await (isSimulated ? showSimulatedSites() : showRealAgents());
} catch (error) {
  // The clean-up makes all pending checks fail.
  if (!leaving) process.stderr.write(`${formatError(error)}\n`);
  await leave(1);
}

async function showRealAgents(): Promise<void> {
  write(
    `Skerry demo: ${siteCount} sites with ${real ? "real" : "simulated"} Kubernetes API servers, all on 127.0.0.1\n\n`,
  );
  // A visitor needs some time to see each wave.
  const rollout = values.exit ? ROLLOUT : ROLLOUT.replaceAll(/soak: \d+s/g, "soak: 8s");
  const stage = await setStage({
    clusters: await (real ? realClusters : labClusters)(siteCount, undo),
    rollout,
    labelsOf: (index) => shopAt(index).labels,
    say,
    undo,
  });
  await until("each site has a place on the map", PATIENCE_MS, async () => {
    const { sites } = await stage.hub.view();
    return sites.filter(({ labels }) => "lat" in labels && "lon" in labels).length === siteCount;
  });
  const visitor = await seatOperator(stage);
  write(visitor.invitation);
  const story = values.exit ? [...STORY, ...(real ? [] : [leak])] : STORY.slice(0, 2);
  const parts = [...story, plannedWaves(visitor), lostLink, revert(visitor, values.exit)];
  await play(parts, withReleases(stage, visitor, rollout, say), visitor);
  const controls = await startControls(stage, { canCrash: !real });
  undo.add(controls.stop);
  handOver(controls.help, `${visitor.shellLine}; cd ${stage.fleet.dir}`);
}

async function showSimulatedSites(): Promise<void> {
  write(`Skerry demo: a real hub and ${siteCount} simulated sites, all on 127.0.0.1\n\n`);
  const admitted = Promise.withResolvers<Visitor>();
  const onToday = ({ dir, hub }: SimulatedFleet): void => admitted.resolve(invite(dir, hub));
  const fleet = await retailer({ sites: siteCount, isBrief: true, say, onToday }, undo);
  const visitor = await admitted.promise;
  await visitor.show([
    "site",
    "mark-known",
    ...closedStores(fleet),
    "--until",
    "30d",
    "--reason",
    "closed for rebuilding",
  ]);
  await play(values.exit ? [quietDay, badVersion, followGuide(visitor)] : [quietDay, badVersion], fleet, visitor);
  handOver(TROUBLE_GUIDE, `${visitor.shellLine}; cd ${await fleet.clone()}`);
}

function invite(...place: Parameters<typeof admitVisitor>): Visitor {
  const visitor = admitVisitor(...place);
  write(visitor.invitation);
  return visitor;
}

/** Ends the program after a failure, and with `--exit`. */
async function play<On extends { dir: string }>(
  parts: readonly Part<On>[],
  stage: On,
  visitor: Visitor,
): Promise<void> {
  let passed = 0;
  for (const [index, part] of parts.entries()) {
    if (!(await playOne(index + 1, part, stage))) break;
    passed += 1;
  }
  if (passed === parts.length) write(await visitor.show(["fleet", "status"]));
  if (passed === parts.length && !values.exit) return;
  closeWith({ passed, failed: passed < parts.length ? 1 : 0, skipped: Math.max(0, parts.length - passed - 1) });
  if (passed < parts.length) say(`the logs are in ${stage.dir} until this program ends`);
  await leave(process.exitCode === 0 ? 0 : 1);
}

async function playOne<On>(number: number, part: Part<On>, stage: On): Promise<boolean> {
  const start = performance.now();
  write(`\n${number}. ${part.title}\n`);
  try {
    await part.play(stage, say);
    say(`ok, ${((performance.now() - start) / 1000).toFixed(1)} s`);
    return true;
  } catch (error) {
    say(`FAILED: ${error instanceof Error ? error.message : String(error)}`);
    return false;
  }
}

function handOver(guide: string, shellLine: string): void {
  write(`${guide}
Ctrl-C stops the demo and removes all its files.
To use skerry on this fleet, paste this line into another terminal:

  ${shellLine}
`);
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
