import { readFileSync } from "node:fs";
import { availableParallelism, cpus, totalmem } from "node:os";

/** One measurement. All numbers are in `unit`. */
export interface Figure {
  name: string;
  unit:
    | "ms"
    | "MB"
    | "B"
    | "%"
    | "requests"
    | "applies"
    | "a minute"
    | "sites"
    | "files"
    | "elements"
    | "for each site"
    | "processes"
    | "times"
    | "a second"
    | "us";
  median: number;
  min: number;
  max: number;
  /** 95th percentile, where there are enough samples. */
  p95?: number;
  /**
   * The same work by another program or the bare platform in the same run, and how many times
   * faster that is.
   */
  peer?: { name: string; value: number };
  limit?: { name: string; value: number };
  ratio?: number;
  /** The limit for the number that `of` names. */
  goal?: { of: "median" | "p95" | "max"; atMost: number } | { of: "median" | "min"; atLeast: number };
  met?: boolean;
}

export interface BenchResult {
  name: string;
  machine: { cpu: string; cores: number; memoryGb: number; node: string; load: number };
  runs: number;
  figures: Figure[];
}

/** `share` 0.5 is the median. Returns one of the samples (nearest rank). */
export function percentile(samples: readonly number[], share: number): number {
  const sorted = samples.toSorted((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN;
}

export function figureOf(
  name: string,
  unit: Figure["unit"],
  samples: readonly number[],
  against: Pick<Figure, "peer" | "limit" | "goal"> = {},
): Figure {
  const figure: Figure = {
    name,
    unit,
    median: percentile(samples, 0.5),
    min: Math.min(...samples),
    max: Math.max(...samples),
    ...(samples.length < 40 ? {} : { p95: percentile(samples, 0.95) }),
    ...against,
  };
  const other = against.peer ?? against.limit;
  if (other !== undefined) figure.ratio = figure.median / other.value;
  if (against.goal !== undefined) figure.met = isMet(figure, against.goal);
  return figure;
}

function isMet(figure: Figure, goal: NonNullable<Figure["goal"]>): boolean {
  const value = figure[goal.of] ?? Number.NaN;
  return "atMost" in goal ? value <= goal.atMost : value >= goal.atLeast;
}

export function machine(): BenchResult["machine"] {
  return {
    cpu: cpus()[0]?.model ?? "unknown",
    cores: availableParallelism(),
    memoryGb: Math.round(totalmem() / 1e9),
    node: process.version,
    load: Number(readFileSync("/proc/loadavg", "utf8").split(" ")[0]),
  };
}

export function inLines({ name, machine, runs, figures }: BenchResult): string {
  const { cpu, cores, memoryGb, node, load } = machine;
  const head = `${name}: ${runs} runs on ${cores} x ${cpu}, ${memoryGb} GB, Node ${node}, load ${load} at the start`;
  return [head, ...figures.map(inLine)].join("\n");
}

function inLine({ name, unit, median, min, max, p95, peer, limit, ratio, goal, met }: Figure): string {
  const number = (value: number) => `${value < 10 ? value.toFixed(1) : Math.round(value)} ${unit}`;
  const parts = [`median ${number(median)} (${number(min)} to ${number(max)})`];
  if (p95 !== undefined) parts.push(`p95 ${number(p95)}`);
  if (goal !== undefined) {
    const limited = "atMost" in goal ? `<= ${number(goal.atMost)}` : `>= ${number(goal.atLeast)}`;
    parts.push(`goal ${goal.of} ${limited}: ${met === true ? "met" : "NOT MET"}`);
  }
  if (peer !== undefined) parts.push(`peer ${peer.name} ${number(peer.value)}`);
  if (limit !== undefined) parts.push(`limit ${limit.name} ${number(limit.value)}`);
  if (ratio !== undefined) parts.push(`ratio ${ratio.toFixed(ratio < 2 ? 2 : 1)}`);
  return `  ${name}: ${parts.join("; ")}`;
}
