import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import * as z from "zod/mini";
import {
  decidePreparation,
  type PreparationDecision,
  type PrepareInput,
} from "../../../agent/target/decide-preparation.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { assignmentOf, DISKS, holdOf, marksOf, NOW, onDisk, siteAt, version } from "./sample.ts";

const name = z.string().check(z.regex(/^v\d!?$/));
const cases = z.array(
  z.strictObject({
    case: z.string(),
    prepares: z.string().check(z.regex(/^v\d!?(?: (?:back|retry|record 2|expired|tomorrow))*$/)),
    disk: z.optional(z.enum(DISKS)),
    from: z.optional(name),
    lacks: z.optional(z.string()),
    found: z.optional(z.string().check(z.regex(/^v\d (?:ready|not)(?: drifted| retried)?(?: \d+m)?$/))),
    seen: z.optional(z.enum(["no", "throttled"])),
    site: z.optional(
      z.strictObject({
        runs: z.string(),
        committed: z.optional(name),
        failed: z.optional(z.array(name)),
        record: z.optional(z.enum(["newer", "none", "retired"])),
        marks: z.optional(z.literal("unread")),
      }),
    ),
    does: z.string(),
  }),
);
type Case = z.infer<typeof cases>[number];

const file = "preparations.yaml";
const table = readYaml(readFileSync(new URL(`../../golden/target/${file}`, import.meta.url), "utf8"), file, cases);

it.each(table.map((entry): [string, Case] => [entry.case, entry]))("%s", (_title, entry) => {
  const does = decidePreparation(inputOf(entry));
  expect(inWords(does)).toBe(entry.does);
  // What is due already would be looked at without end.
  if ("until" in does && does.until !== null) expect(does.until).toBeGreaterThan(NOW);
});

it("no two cases have one name", () => {
  expect(new Set(table.map((entry) => entry.case)).size).toBe(table.length);
});

function inputOf({ prepares, disk, from, lacks, found, seen, site }: Case): PrepareInput {
  const ready = onDisk(prepares.split(" ")[0] ?? "", disk, { from, lacks });
  const number = site?.record === "newer" ? 2 : 1;
  const recordHere = !prepares.includes("record 2") || number === 2;
  return {
    ...siteAt(),
    desired: assignmentOf(prepares, ready, recordHere),
    pullRefusal: disk === "refused" ? { code: "digest", message: "bytes that are not the signed ones" } : null,
    previous: found === undefined ? null : rehearsed(found),
    basis: seen === "no" ? null : "as it is now",
    now: NOW,
    isThrottled: seen === "throttled",
    bundleState: site === undefined || site.runs === "nothing" ? null : holdOf(site),
    versionMarks: site === undefined || site.runs === "nothing" ? null : marksOf(site),
    versionMarksKnown: site?.marks !== "unread",
    record: site?.record === "none" ? null : { number, retired: site?.record === "retired" },
  };
}

function rehearsed(words: string): PrepareInput["previous"] {
  const [name = "", result, ...rest] = words.split(" ");
  const { digest, values, record } = version(name);
  const age = rest.find((word) => word.endsWith("m")) ?? "0";
  const basis = rest.includes("drifted") ? "as it was" : "as it is now";
  const run = rest.includes("retried") ? "pos-0" : "pos-1";
  return { digest, values, record, run, basis, at: NOW - durationMs(age), ready: result === "ready" };
}

function inWords(does: PreparationDecision): string {
  if (does.do === "refuse") return `refuse, ${does.code}`;
  return "because" in does ? `${does.do}, ${does.because}` : does.do;
}
