import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import * as z from "zod/mini";
import { healthOfObjects, summariseHealth } from "../../../agent/observe/observe-object.ts";
import { healthOf } from "../../../shared/health/health.ts";
import { compileCel } from "../../../shared/kubernetes/cel.ts";
import type { Json, LiveView } from "../../../shared/kubernetes/kube-object.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { rendered } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { observed } from "./sample.ts";

const FOLDER = new URL("../../golden/health/", import.meta.url);

const cases = z.array(
  z.strictObject({
    case: z.string(),
    /** CEL of the bundle for this kind. */
    rule: z.optional(z.string()),
    object: z.looseObject({
      apiVersion: z.string(),
      kind: z.string(),
      metadata: z.optional(z.record(z.string(), z.json())),
    }),
    is: z.enum(["healthy", "progressing", "failed"]),
    because: z.optional(z.string()),
  }),
);

describe.each(readdirSync(FOLDER))("%s", (file) => {
  const table = readYaml(readFileSync(new URL(file, FOLDER), "utf8"), file, cases);

  it.each(table.map((entry): [string, (typeof table)[number]] => [entry.case, entry]))("%s", (_title, entry) => {
    const metadata = { name: "till", ...entry.object.metadata };
    const rule = entry.rule === undefined ? undefined : compileCel(entry.rule, entry.case);
    const object = { ...(entry.object as Record<string, Json>), ...entry.object, metadata };
    const verdict = healthOf(object, rule);
    expect(verdict).toEqual({
      health: entry.is,
      ...(entry.because === undefined ? {} : { reason: entry.because }),
    });
  });
});

describe("the health of a bundle", () => {
  const names = ["a", "b", "c"];
  const bundle = rendered(names.map((name) => configMap(name)));
  const view = (objects: ReturnType<typeof observed>[], unseen: [string, string][] = []): LiveView => ({
    objects: new Map(objects.map((each) => [`v1 ConfigMap shop/${each.ref.name}`, each])),
    unseen: new Map(unseen),
  });

  it("is healthy when all objects are", () => {
    const live = view(names.map((name) => observed(configMap(name))));
    expect(summariseHealth(healthOfObjects(bundle, live, new Map(), 0))).toEqual({
      total: 3,
      healthy: 3,
      verdict: { health: "healthy" },
    });
  });

  it("names a failed object rather than a progressing one", () => {
    const live = view([
      observed(configMap("a"), { verdict: { health: "progressing", reason: "waits" } }),
      observed(configMap("b"), { verdict: { health: "failed", reason: "is broken" } }),
      observed(configMap("c")),
    ]);
    const verdict = { health: "failed", reason: "v1 ConfigMap shop/b is broken" };
    expect(summariseHealth(healthOfObjects(bundle, live, new Map(), 0))).toEqual({
      total: 3,
      healthy: 1,
      verdict,
      unhealthy: "v1 ConfigMap shop/b",
    });
  });

  it("is not healthy with a missing object", () => {
    const live = view([observed(configMap("a")), observed(configMap("c"))]);
    const verdict = { health: "progressing", reason: "v1 ConfigMap shop/b does not exist" };
    expect(summariseHealth(healthOfObjects(bundle, live, new Map(), 0))).toEqual({
      total: 3,
      healthy: 2,
      verdict,
      unhealthy: "v1 ConfigMap shop/b",
    });
  });

  it("is not healthy while the state of an object is unknown", () => {
    const live = view(
      names.map((name) => observed(configMap(name))),
      [["v1 ConfigMap", "the watch is broken"]],
    );
    const verdict = {
      health: "progressing",
      reason: "v1 ConfigMap shop/a is in an unknown state: the watch is broken",
    };
    expect(summariseHealth(healthOfObjects(bundle, live, new Map(), 0))).toEqual({
      total: 3,
      healthy: 0,
      verdict,
      unhealthy: "v1 ConfigMap shop/a",
    });
  });
});

it("an object that is too large for its health rule is not healthy, and the report says why", () => {
  const huge = { ...configMap("a"), items: Array.from({ length: 100_000 }, () => 0) };
  expect(healthOf(huge, compileCel("true", "rule"))).toEqual({
    health: "progressing",
    reason: expect.stringMatching(/^does not meet its health rule `true`: .*more than 100000 values/),
  });
});
