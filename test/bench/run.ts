/**
 * `npm run bench -- NAME [--json] [options of the bench]`: prints measurements with their goals and
 * limits. Exits 1 where a goal is not met.
 */

import { agentMemory } from "./agent-memory.ts";
import { apply } from "./apply.ts";
import { commands } from "./commands.ts";
import { COMPARE_HELP, compare } from "./compare.ts";
import { copyMemory } from "./copy-memory.ts";
import { drift } from "./drift.ts";
import { type BenchResult, inLines } from "./figures.ts";
import { firstApply } from "./first-apply.ts";
import { firstSync } from "./first-sync.ts";
import { FLEET_HELP, fleet } from "./fleet/bench.ts";
import { fluxBench } from "./flux/bench.ts";
import { fuzzVerify } from "./fuzz-verify.ts";
import { gitIdle } from "./git-idle.ts";
import { gitPacks } from "./git-packs.ts";
import { history } from "./history.ts";
import { IDLE_HELP, idle } from "./idle.ts";
import { imageUpdate } from "./image-update.ts";
import { importBench } from "./import.ts";
import { joinBench } from "./join.ts";
import { mirrorBench } from "./mirror.ts";
import { noop } from "./noop.ts";
import { pageBench } from "./page.ts";
import { planBench } from "./plan.ts";
import { planGrowth } from "./plan-growth.ts";
import { planWaves } from "./plan-waves.ts";
import { RETAILER_HELP, retailerBench } from "./retailer/bench.ts";
import { FAILOVER_HELP, failover } from "./retailer/failover.ts";
import { LARGE_RETAILER_HELP, largeRetailer } from "./retailer/large-bench.ts";
import { retention } from "./retention.ts";
import { rolloutStep } from "./rollout-step.ts";
import { scrape } from "./scrape.ts";
import { secretHistory } from "./secret-history.ts";
import { secretSet } from "./secret-set.ts";
import { sharedBase } from "./shared-base.ts";
import { SHOP_HELP, shop } from "./shop.ts";
import { startup } from "./startup.ts";
import { storeBench } from "./store.ts";
import { takeover } from "./takeover.ts";
import { tenTimes } from "./ten-times/bench.ts";
import { testSuite } from "./test-suite.ts";
import { TRANSPORTS_HELP, transports } from "./transports.ts";
import { verify } from "./verify.ts";
import { wireUpdate } from "./wire-update.ts";

const BENCHES: Readonly<Record<string, (args: string[]) => Promise<BenchResult>>> = {
  startup,
  commands,
  "test-suite": testSuite,
  "agent-memory": agentMemory,
  "copy-memory": copyMemory,
  "git-idle": gitIdle,
  "git-packs": gitPacks,
  apply,
  "first-apply": firstApply,
  flux: fluxBench,
  noop,
  shop,
  drift,
  "fuzz-verify": fuzzVerify,
  plan: planBench,
  "plan-growth": planGrowth,
  "plan-waves": planWaves,
  "ten-times": tenTimes,
  takeover,
  "rollout-step": rolloutStep,
  "wire-update": wireUpdate,
  "first-sync": firstSync,
  mirror: mirrorBench,
  verify,
  import: importBench,
  join: joinBench,
  "secret-set": secretSet,
  "secret-history": secretHistory,
  "shared-base": sharedBase,
  store: storeBench,
  page: pageBench,
  scrape,
  fleet,
  retailer: retailerBench,
  "large-retailer": largeRetailer,
  failover,
  history,
  retention,
  "image-update": imageUpdate,
  idle,
  transports,
  compare,
};
const HELP: Readonly<Record<string, string>> = {
  compare: COMPARE_HELP,
  failover: FAILOVER_HELP,
  fleet: FLEET_HELP,
  idle: IDLE_HELP,
  retailer: RETAILER_HELP,
  "large-retailer": LARGE_RETAILER_HELP,
  shop: SHOP_HELP,
  transports: TRANSPORTS_HELP,
};

const [name = "", ...rest] = process.argv.slice(2);
const bench = BENCHES[name];
if (bench === undefined) {
  process.stderr.write(`usage: npm run bench -- NAME [--json]; NAME is one of ${Object.keys(BENCHES).join(", ")}\n`);
  process.exitCode = 2;
} else if (HELP[name] !== undefined && rest.includes("--help")) {
  process.stdout.write(HELP[name]);
} else {
  const result = await bench(rest.filter((each) => each !== "--json"));
  process.stdout.write(`${rest.includes("--json") ? JSON.stringify(result, null, 2) : inLines(result)}\n`);
  const judged = result.figures.filter((figure) => figure.met !== undefined);
  const failed = judged.filter((figure) => figure.met === false).length;
  if (!rest.includes("--json")) process.stdout.write(`${judged.length - failed} passed, ${failed} failed, 0 skipped\n`);
  process.exitCode = failed > 0 ? 1 : 0;
}
