/** A script that reads `because` of a run must find what each release has given in the same state. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { runStatus } from "../../../shared/api/run-status.ts";
import { isJsonObject, type Json } from "../../../shared/kubernetes/kube-object.ts";
import { RELEASES_WITH_STATES, RUN_STATES, statusesOf } from "../../lab/released/run-states.ts";
import { fleetAfter } from "./tables/events.ts";

/** The upgrade steps describe these changes. */
const CHANGED: Record<string, readonly string[]> = {
  // A site that breaks after its commit is no failure since 0.11.0, so the pause has another kind.
  "0.10.0": ["paused for a broken wave"],
};

/** Lists each field with its type. Scripts branch on kinds and flags, so these have their value. */
function fieldsOf(value: Json, path = "because"): string[] {
  if (Array.isArray(value)) return [`${path}: list`, ...value.flatMap((item) => fieldsOf(item, `${path}[]`))];
  if (isJsonObject(value)) return Object.entries(value).flatMap(([key, item]) => fieldsOf(item, `${path}.${key}`));
  return [
    path,
    ...(value === null ? [] : [`${path}: ${path.endsWith(".kind") || value === true ? value : typeof value}`]),
  ];
}

const present = statusesOf(fleetAfter);

describe.each(RELEASES_WITH_STATES)("no field of %s is gone", (release) => {
  const released = readFileSync(new URL(`../../golden/released/${release}-run-states.txt`, import.meta.url), "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => line.split("\t") as [state: string, json: string]);

  it.each(released.filter(([state]) => !CHANGED[release]?.includes(state)))("when a run is %s", (state, json) => {
    const fields = fieldsOf(present[state] ?? null);
    expect(fieldsOf(JSON.parse(json) as Json).filter((field) => !fields.includes(field))).toEqual([]);
  });
});

it("the states cover each kind of status", () => {
  const kinds = new Set(Object.keys(RUN_STATES).map((state) => runStatus.parse(present[state]).kind));
  const all = runStatus.def.options.flatMap(({ shape }) => shape.kind.def.values);
  // The tables look at the newest run of a rollout, which no other run has superseded.
  expect(all.filter((kind) => !kinds.has(kind))).toEqual(["superseded"]);
});
