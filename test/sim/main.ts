import { parseOptions } from "../support/parse-options.ts";
import { closeWith } from "../support/run-vitest.ts";
import { PLANTED_BUGS, type PlantedBug } from "./bugs/planted-bugs.ts";
import { runEmptyEvents } from "./event-queue.ts";
import { FAULTS } from "./faults.ts";
import { replace, restoreAll } from "./replace-functions.ts";
import { type Outcome, type SimulationOptions, simulate } from "./simulation.ts";
import { leaveOutSignatures } from "./unsigned-frames.ts";

export async function main(args: string[]): Promise<void> {
  const { values } = parseOptions({
    args,
    options: {
      seeds: { type: "string", default: "20" },
      seed: { type: "string" },
      sites: { type: "string" },
      planted: { type: "string", default: "0" },
      count: { type: "string", default: "3" },
      plant: { type: "string" },
      weeks: { type: "boolean" },
      calm: { type: "boolean", default: false },
      releases: { type: "string" },
      "bad-releases": { type: "string" },
      file: { type: "string" },
      situation: { type: "string" },
      worlds: { type: "string" },
      months: { type: "string" },
      "drawn-months": { type: "string" },
      "merge-days": { type: "string", default: "5" },
      "bad-merges": { type: "string", default: "0" },
      twice: { type: "boolean", default: false },
    },
  });
  if ((values.releases ?? values["bad-releases"]) !== undefined) {
    const { measure } = await import("./releases/measure.ts");
    const isMet = await measure(values, (line) => process.stdout.write(`${line}\n`));
    return closeWith({ passed: isMet ? 1 : 0, failed: isMet ? 0 : 1, skipped: 0 });
  }
  if (values.months !== undefined) {
    const { measureMonths } = await import("./merges/month.ts");
    const isMet = await measureMonths(values, (line) => process.stdout.write(`${line}\n`));
    return closeWith({ passed: isMet ? 1 : 0, failed: isMet ? 0 : 1, skipped: 0 });
  }
  if (values["drawn-months"] !== undefined) {
    const { searchMonths } = await import("./merges/search.ts");
    const months = Number(values["drawn-months"]);
    const failed = await searchMonths(Number(values.seed ?? 1), months, (line) => process.stdout.write(`${line}\n`));
    return closeWith({ passed: months - failed, failed, skipped: 0 });
  }
  leaveOutSignatures();
  const within = Number(values.planted);
  const planted = values.plant === undefined || within > 0 ? undefined : plant(values.plant);
  const first = Number(values.seed ?? 1);
  const count = values.seed === undefined ? Number(values.seeds) : 1;
  const sites = values.sites === undefined ? undefined : Number(values.sites);
  const counts = { passed: 0, failed: 0, skipped: 0 };
  let events = 0;
  let seconds = 0;
  for (let seed = first; seed < first + count; seed += 1) {
    const story = {
      seed,
      sites,
      calm: values.calm,
      ...(planted && conditionsFor(planted)),
      ...(values.weeks && { weeks: true }),
    };
    const began = process.cpuUsage();
    const outcome = await simulate(story);
    seconds += secondsSince(began);
    events += outcome.events;
    const isSame = !values.twice || (await simulate(story)).digest === outcome.digest;
    if (!isSame) process.stdout.write(`seed ${seed} does not replay\n`);
    counts[outcome.violation === null && isSame ? "passed" : "failed"] += 1;
    if (outcome.violation !== null) await show(story, outcome, planted);
  }
  const began = process.cpuUsage();
  await runEmptyEvents(events, BARE_WAITING);
  const atMost = Math.round(events / secondsSince(began));
  process.stdout.write(
    `${events} events of ${count} seeds in ${seconds.toFixed(1)} s of one core: ${Math.round(events / seconds)} a second; ` +
      `as many from which nothing comes: ${atMost} a second\n`,
  );
  const hunted = PLANTED_BUGS.filter(({ name }) => name === (values.plant ?? name));
  for (const bug of within === 0 ? [] : hunted) {
    const found = await hunt(bug, { within, count: Number(values.count) });
    process.stdout.write(`planted: ${bug.name}: ${found.words}\n`);
    counts[found.isFound ? "passed" : "failed"] += 1;
  }
  closeWith(counts);
}

/** A story of weeks is many times as slow, so only the bugs that need such stories get them. */
function conditionsFor({ often, rollout, weeks = false }: PlantedBug): Omit<SimulationOptions, "seed"> {
  return { often, rollout, weeks };
}

/** Plants the bug in all stories. */
function plant(name: string): PlantedBug {
  const planted = PLANTED_BUGS.find((bug) => bug.name === name);
  if (planted === undefined) throw new Error(`no planted bug is called ${name}`);
  for (const [key, wrap] of Object.entries(planted.functions ?? {})) replace(key, wrap as never);
  planted.methods?.();
  return planted;
}

/** Plays stories with the bug until one breaks the right invariant, and at least `count`. */
async function hunt(
  planted: PlantedBug,
  { within, count }: { within: number; count: number },
): Promise<{ isFound: boolean; words: string }> {
  const others = new Set<string>();
  const found: { seed: number; words: string }[] = [];
  for (const [key, wrap] of Object.entries(planted.functions ?? {})) replace(key, wrap as never);
  const undo = planted.methods?.();
  let seed = 0;
  try {
    while (found.length === 0 ? seed < within : seed < count) {
      seed += 1;
      const { violation } = await simulate({ seed, ...conditionsFor(planted) });
      const words = violation?.message.slice(0, 200) ?? "";
      if (violation !== null && planted.breaks.includes(violation.invariant)) found.push({ seed, words });
      else if (violation !== null) others.add(words);
    }
  } finally {
    restoreAll();
    undo?.();
  }
  const [first] = found;
  if (first !== undefined)
    return {
      isFound: true,
      words: `found by ${found.length} of ${seed} seeds, first by ${first.seed}: ${first.words}`,
    };
  return {
    isFound: false,
    words: `not found by ${within} seeds${[...others].slice(0, 2).map((text) => `; instead: ${text}`)}`,
  };
}

/** Processor time, because other programs run on the machine. */
function secondsSince(began: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(began);
  return (user + system) / 1e6;
}

/** Plays the story again and prints the relevant lines of the trace. */
async function show(story: SimulationOptions, outcome: Outcome, bug: PlantedBug | undefined): Promise<void> {
  const { seed, sites, weeks, calm } = story;
  const again = await simulate({ ...story, traced: true });
  process.stdout.write(`seed ${seed}, ${again.sites} sites: ${outcome.violation?.message}\n`);
  if (again.digest !== outcome.digest)
    process.stdout.write(`seed ${seed} does not replay: ${again.digest}, ${outcome.digest}\n`);
  const about = again.violation?.about ?? [];
  const names = (text: string) => about.some((name) => text.split(/[ ;]/).includes(name));
  const wanted = again.lines.filter(({ text }) => about.length === 0 || names(text));
  for (const { at, text } of wanted.slice(-LINES))
    process.stdout.write(`  +${(at / 1000).toFixed(3)}s ${pertinent(text, about)}\n`);
  const needed = calm ? [] : await faultsNeeded(story, outcome);
  const size = `${sites === undefined ? "" : ` --sites ${sites}`}${weeks === true ? " --weeks" : ""}${calm ? " --calm" : ""}`;
  const plantedToo = bug === undefined ? "" : ` --plant "${bug.name}"`;
  process.stdout.write(`  faults it needs: ${needed.join(", ") || "none"}\n`);
  process.stdout.write(`  replays with \`npm run sim -- --seed ${seed}${size}${plantedToo}\`\n`);
}

const LINES = 40;
/** About the queue length of a fleet of 200 sites. */
const BARE_WAITING = 1_000;

/** Leaves out one fault after the other, and keeps those without which the story ends otherwise. */
async function faultsNeeded(story: SimulationOptions, { violation }: Outcome): Promise<string[]> {
  const without = new Set<string>();
  for (const fault of FAULTS) {
    const shorter = await simulate({ ...story, without: new Set([...without, fault]) });
    if (shorter.violation?.invariant === violation?.invariant) without.add(fault);
  }
  return FAULTS.filter((fault) => !without.has(fault));
}

/** The parts of a long line that name one of the subjects. */
function pertinent(text: string, about: readonly string[]): string {
  const [head = "", ...parts] = text.split("; ");
  const named = parts.filter((part) => about.some((name) => part.split(" ").includes(name)));
  return [head, ...named].join("; ").slice(0, 400);
}
