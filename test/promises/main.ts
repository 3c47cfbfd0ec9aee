import { readFileSync, writeFileSync } from "node:fs";
import type { lastOccurrence } from "../../shared/cron.ts";
import { replace, restoreAll } from "../sim/replace-functions.ts";
import { leaveOutSignatures } from "../sim/unsigned-frames.ts";
import { parseOptions } from "../support/parse-options.ts";
import { closeWith } from "../support/run-vitest.ts";
import { BAD_CHANGES } from "./bad-changes.ts";
import { CASES } from "./cases.ts";
import { describe, describeClusters, describeHistory } from "./describe.ts";
import {
  everySequence,
  playEach,
  type Result,
  seededSequences,
  sequencesInMotion,
  sequencesWithClimbs,
  sequencesWithNewFiles,
} from "./explore.ts";
import { exploreGame, playGame } from "./explore-game.ts";
import { MOVES } from "./moves/explore.ts";
import { PROPERTIES } from "./oracle/properties.ts";
import { pairsOfFeatures } from "./pairs.ts";
import { PLANTED_BUGS } from "./planted-bugs.ts";
import { formatSequence, type Played, parseSequence, play } from "./play.ts";
import { RELEASED_SCENES } from "./scenes.ts";
import { SHIPS } from "./ships/play.ts";
import { playWithVariants } from "./variants.ts";

/** Further sequences that are listed for each kind of failure. */
const LISTED = 4;
/** A search of depth 4 takes about an hour, so it says every few minutes how far it has come. */
const PROGRESS_EVERY = 2_000;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

export async function main(args: string[]): Promise<void> {
  const { values } = parseOptions({
    args,
    options: {
      depth: { type: "string", default: "2" },
      rare: { type: "string", default: "2" },
      cases: { type: "boolean", default: false },
      name: { type: "string", short: "t", default: "" },
      pairs: { type: "boolean", default: false },
      moments: { type: "string", default: "3" },
      ends: { type: "string" },
      compare: { type: "string" },
      planted: { type: "boolean", default: false },
      scene: { type: "string" },
      part: { type: "string", default: "1/1" },
      seeds: { type: "string" },
      seed: { type: "string", default: "1" },
      motion: { type: "string" },
      files: { type: "string" },
      climbs: { type: "string" },
      length: { type: "string" },
      play: { type: "string" },
      moves: { type: "string" },
      "play-move": { type: "string" },
      ships: { type: "string" },
      "play-ship": { type: "string" },
      "bad-changes": { type: "string" },
      "play-bad-change": { type: "string" },
      reorganized: { type: "boolean", default: false },
    },
  });
  if (values.moves !== undefined)
    return exploreGame(MOVES, Number(values.seed), Number(values.moves), Number(values.length ?? 10));
  if (values["play-move"] !== undefined) return playGame(MOVES, values["play-move"]);
  if (values.ships !== undefined)
    return exploreGame(SHIPS, Number(values.seed), Number(values.ships), Number(values.length ?? 10));
  if (values["play-ship"] !== undefined) return playGame(SHIPS, values["play-ship"]);
  rememberWindows();
  leaveOutSignatures();
  if (values["bad-changes"] !== undefined)
    return exploreGame(BAD_CHANGES, Number(values.seed), Number(values["bad-changes"]), Number(values.length ?? 4));
  if (values["play-bad-change"] !== undefined) return playGame(BAD_CHANGES, values["play-bad-change"]);
  if (values.play !== undefined) return playOne(values.play, values.reorganized);
  if (values.planted) return playPlanted(values.name);
  if (values.cases) return playCases(values.name);
  if (values.compare !== undefined) return compareEnds(values.compare);
  if (values.seeds !== undefined)
    return report(
      [seededSequences(Number(values.seed), Number(values.seeds), Number(values.length ?? 6))],
      values.ends,
    );
  if (values.motion !== undefined)
    return report(
      [sequencesInMotion(Number(values.seed), Number(values.motion), Number(values.length ?? 10))],
      values.ends,
    );
  if (values.files !== undefined)
    return report(
      [sequencesWithNewFiles(Number(values.seed), Number(values.files), Number(values.length ?? 5))],
      values.ends,
    );
  if (values.climbs !== undefined)
    return report(
      [sequencesWithClimbs(Number(values.seed), Number(values.climbs), Number(values.length ?? 4))],
      values.ends,
    );
  const [part = 1, parts = 1] = values.part.split("/").map(Number);
  if (values.pairs)
    return report(
      [playEach(pairsOfFeatures(Number(values.moments)).filter((_, index) => index % parts === part - 1))],
      values.ends,
    );
  const scenes = values.scene === undefined ? RELEASED_SCENES : [parseSequence(`${values.scene}, pause`).scene];
  const search = { depth: Number(values.depth), rare: Number(values.rare), part: [part, parts] as const };
  return report(
    scenes.map((scene) => everySequence(scene, search)),
    values.ends,
  );
}

/** Time zones are slow, and all sequences ask for the same window in the same minutes. */
function rememberWindows(): void {
  const known = new Map<number, number | null>();
  replace(
    "shared/cron.ts lastOccurrence",
    (real: typeof lastOccurrence): typeof lastOccurrence =>
      (cron, zone, now, lookBackMs) => {
        const minute = now - (now % 60_000);
        if (!known.has(minute)) known.set(minute, real(cron, zone, minute, lookBackMs));
        const opening = known.get(minute) ?? null;
        return opening !== null && now - opening <= lookBackMs ? opening : null;
      },
  );
}

async function playOne(text: string, reorganizes: boolean): Promise<void> {
  const sequence = parseSequence(text);
  const { trace, facts, breaches } = reorganizes
    ? {
        ...(await play(sequence, { isTraced: true, reorganizes, ignoresBreaches: true, skipsRecovery: true })),
        breaches: [],
      }
    : await playWithVariants(sequence, { isTraced: true });
  const lines =
    facts?.deeds.flatMap((deed) => (deed.did === "watch" ? { at: deed.at, text: `shown: ${deed.line}` } : [])) ?? [];
  for (const { at, text } of [...trace, ...lines].toSorted((a, b) => a.at - b.at))
    if (!/^store\.(ingest|published|follow|decide$)/.test(text)) print(`+${(at / 1000).toFixed(3)}s ${text}`);
  if (facts !== null) print(describe(facts));
  for (const { kind, detail } of breaches) print(`promise ${kind}: ${detail}`);
  closeWith({ passed: breaches.length === 0 ? 1 : 0, failed: breaches.length === 0 ? 0 : 1, skipped: 0 });
}

/**
 * Prints the shortest sequence of each kind of failure in full, also after Ctrl-C. The file
 * `endsFile` gets a line for each sequence, with its verdict and the histories of its clusters at
 * rest.
 */
async function report(sources: readonly AsyncIterable<Result>[], endsFile: string | undefined): Promise<void> {
  const ends: string[] = [];
  const counts = { passed: 0, failed: 0, skipped: 0 };
  const failures: (Result & { kind: string; detail: string })[] = [];
  let merged = 0;
  const interrupt = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interrupt.abort());
  for (const source of sources) {
    for await (const result of source) {
      if (interrupt.signal.aborted) break;
      if (result.skipped !== undefined) {
        print(`skipped, because ${result.skipped}: "${formatSequence(result.sequence)}"`);
        counts.skipped += 1;
        continue;
      }
      const [breach] = result.played.breaches;
      if (breach !== undefined) {
        if (!failures.some(({ kind }) => kind === breach.kind))
          print(`"${formatSequence(result.sequence)}" breaks promise ${breach.kind}`);
        failures.push({ ...result, ...breach });
      }
      if (endsFile !== undefined)
        ends.push(`${[formatSequence(result.sequence), ...endOf(result.played)].join("\t")}\n`);
      if (result.isMerged) merged += 1;
      else counts[breach === undefined ? "passed" : "failed"] += 1;
      const played = merged + counts.passed + counts.failed;
      if (played % PROGRESS_EVERY === 0)
        print(`${played} played, ${failures.length} failed, now at "${formatSequence(result.sequence)}"`);
    }
  }
  if (endsFile !== undefined) writeFileSync(endsFile, ends.join(""));
  failures.sort((a, b) => a.kind.localeCompare(b.kind) || a.sequence.actions.length - b.sequence.actions.length);
  const kinds = Map.groupBy(failures, ({ kind }) => kind);
  for (const [kind, [first, ...more]] of kinds) {
    if (first === undefined) continue;
    print(`promise ${kind} (sequences: ${more.length + 1})\n  ${first.detail}`);
    print(`  npm run promises -- --play "${formatSequence(first.sequence)}"`);
    if (first.played.facts !== null) print(describe(first.played.facts));
    for (const { sequence, detail } of more.slice(0, LISTED))
      print(`  also "${formatSequence(sequence)}": ${detail.split("\n")[0]}`);
    print("");
  }
  for (const property of PROPERTIES) {
    const broken = failures.filter(({ played }) => played.breaches.some(({ kind }) => kind.startsWith(property)));
    if (broken.length > 0) print(`sequences that break the property "${property}": ${broken.length}`);
  }
  const { user, system } = process.cpuUsage();
  print(
    `kinds of failures: ${kinds.size}; merged with an equal state: ${merged}; ${((user + system) / 1e6).toFixed(0)} s of one core`,
  );
  closeWith(counts);
  if (interrupt.signal.aborted) process.exitCode = 1;
}

function endOf({ breaches: [breach], atRest }: Played): string[] {
  const verdict =
    breach === undefined ? "keeps all promises" : `breaks promise ${breach.kind} (${breach.detail.split("\n")[0]})`;
  return [verdict, ...(atRest === null ? [] : describeClusters(atRest))];
}

/**
 * Plays the sequences that another checkout has written with `--ends`, and lists the clusters that
 * differ.
 */
async function compareEnds(file: string): Promise<void> {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const line of readFileSync(file, "utf8").trimEnd().split("\n")) {
    const [sequence = "", , ...there] = line.split("\t");
    const [verdict, ...here] = endOf(
      await play(parseSequence(sequence), { ignoresBreaches: true, skipsRecovery: true }),
    );
    const differences = there.flatMap((each, index) =>
      each === here[index] ? [] : [`there ${each}`, `here  ${here[index] ?? "unknown"}`],
    );
    counts[differences.length === 0 ? "passed" : "failed"] += 1;

    if (differences.length > 0) print([`"${sequence}" here ${verdict}`, ...differences].join("\n  "));
  }
  closeWith(counts);
}

async function playCases(wanted: string): Promise<void> {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const { name, sequence, ends, shows } of CASES.filter((each) => each.name.includes(wanted))) {
    const { breaches, facts, atRest } = await playWithVariants(parseSequence(sequence));
    const faults = breaches.map(({ kind, detail }) => `promise ${kind}: ${detail}`);
    for (const [site, history] of atRest?.clusters.get("pos") ?? []) {
      const end = ends[site] ?? ends.others;
      if (!describeHistory(history).endsWith(end)) faults.push(`${site} does not end with ${end}`);
    }
    if (atRest !== null && shows?.test(describe(atRest)) === false) faults.push(`nothing shows ${shows}`);
    counts[faults.length === 0 ? "passed" : "failed"] += 1;
    if (faults.length === 0) continue;
    print([name, ...faults, `npm run promises -- --play "${sequence}"`].join("\n  "));
    const seen = breaches.length > 0 ? facts : atRest;
    if (seen !== null) print(describe(seen));
  }
  closeWith(counts);
}

async function playPlanted(wanted: string): Promise<void> {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const { name, promise, sequence, functions } of PLANTED_BUGS.filter((bug) => bug.name.includes(wanted))) {
    const [without] = (await playWithVariants(parseSequence(sequence))).breaches;
    for (const [key, by] of Object.entries(functions)) replace(key, by as never);
    const { breaches } = await playWithVariants(parseSequence(sequence));
    restoreAll();
    const found = breaches.find(({ kind }) => kind.startsWith(`${promise}:`));
    const instead = breaches[0] === undefined ? "" : `; instead: promise ${breaches[0].kind}: ${breaches[0].detail}`;
    const words = found === undefined ? `not found${instead}` : `promise ${found.kind}`;
    print(`planted: ${name}: ${without === undefined ? words : `"${sequence}" fails without it, too`}`);
    counts[without === undefined && found !== undefined ? "passed" : "failed"] += 1;
  }
  closeWith(counts);
}
