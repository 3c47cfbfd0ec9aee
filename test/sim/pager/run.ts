/** Prints the messages that a pager gets in a simulated month. `--help` lists the options. */
import { Command } from "commander";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { playMonth } from "./month.ts";
import type { Limits, Oracle } from "./oracle.ts";
import { playReleases } from "./release-month.ts";
import { drawFleet, TROUBLE } from "./shops.ts";

const options = new Command("pager")
  .option("--shops <count>", "the size of the fleet", "300")
  .option("--days <count>", "the length of the month", "28")
  .option("--trouble <rates>", Object.keys(TROUBLE).join(", "), "calm")
  .option("--limits <offline/stuck...>", "the settings to compare", ["1h/2h"])
  .option("--worlds <count>", "instead, play good and bad releases in so many drawn worlds, with the first limits")
  .option("--seed <number>", "the first seed", "1")
  .parse()
  .opts<{
    shops: string;
    days: string;
    trouble: keyof typeof TROUBLE;
    limits: string[];
    worlds?: string;
    seed: string;
  }>();

const days = Number(options.days);
const settings = options.limits.map((text) => {
  const [offline = 0, stuck = 0] = text.split("/").map((each) => durationMs(each) / 60_000);
  return { offline, stuck };
});
const [shops, seed] = [Number(options.shops), Number(options.seed)];
await (options.worlds === undefined ? playHabits() : playWorlds(Number(options.worlds)));

async function playHabits(): Promise<void> {
  const fleet = drawFleet(shops, days, TROUBLE[options.trouble], seed);
  for (const [index, oracle] of (await playMonth(fleet, days, settings)).entries()) {
    console.log(`${shops} shops, ${options.trouble}, limits ${options.limits[index]}; one row for each week`);
    console.table(oracle.weeks);
    print(oracle);
  }
}

async function playWorlds(count: number): Promise<void> {
  for (let each = seed; each < seed + count; each += 1) {
    const oracle = await playReleases(each, shops, settings[0] as Limits);
    console.log(`Seed ${each}, with the bad version "${oracle.about}". Its first alert: ${oracle.firstAlert}.`);
    console.log(`${oracle.goodVersionAlerts} alerts named a good version in their title.`);
    print(oracle);
  }
}

function print({ dueFaults, takenForUsual, bystanders, named, incidentDelays, violations }: Oracle): void {
  console.log(`${dueFaults} faults reached their limit, and ${takenForUsual.size} outages were taken for usual.`);
  console.log(`${bystanders} of ${named} shops were named in an alert before their limit, or without a fault.`);
  console.log(`${incidentDelays.length} incidents alerted after at most ${Math.max(0, ...incidentDelays)} minutes.`);
  console.log([`${violations.size} violations`, ...[...violations.values()].slice(0, 20)].join("\n"));
  if (violations.size > 0) process.exitCode = 1;
}
