import { appendFileSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import * as z from "zod/mini";
import { reportForHub } from "../../../agent/hub-link/for-hub.ts";
import { report } from "../../../shared/messages/report.ts";
import { isAtLeast } from "../../../shared/semver.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { isBuilt, RELEASE_COMMITS, releasedPrograms } from "../../support/released-programs.ts";
import { skipUnless } from "../../support/skip-unless.ts";

/** A hub refuses a whole report if it does not know one of its fields, or one value of an enum. */

type Schema = z.core.JSONSchema.JSONSchema;

const GOLDEN = join(import.meta.dirname, "../../golden");
const FULL: unknown = JSON.parse(readFileSync(join(GOLDEN, "documents/report/full.json"), "utf8"));
const DECLARATION = /\b(report\d*)=strictObject\(/;

const undo = new Undo();
afterAll(() => undo.all());

/** Loads the schema from the programs of a release, which do not export it. */
async function reportSchemaOf(release: string): Promise<z.ZodMiniType> {
  const folder = releasedPrograms(release, undo);
  for (const chunk of readdirSync(folder).filter((name) => /^chunk-.*\.js$/.test(name))) {
    const file = join(folder, chunk);
    const name = DECLARATION.exec(readFileSync(file, "utf8"))?.[1];
    if (name === undefined) continue;
    appendFileSync(file, `\nexport { ${name} as reportSchema };\n`);
    return process.getBuiltinModule("module").createRequire(file)(file).reportSchema;
  }
  throw new Error(`found no schema of a report in the programs of ${release}`);
}

/** Returns the example with each value of each enum. Throws if the example lacks a field. */
function variantsOf(example: unknown, schema: Schema, path: string): unknown[] {
  if (example === undefined) throw new Error(`add ${path} to test/golden/documents/report/full.json`);
  if (schema.anyOf ?? schema.oneOf) throw new Error(`${path} is a union, whose cases this test must learn to try`);
  if (schema.enum !== undefined) return schema.enum;
  if (Array.isArray(example) && typeof schema.items === "object") {
    return variantsOf(example[0], schema.items as Schema, `${path}/0`).map((item) => [item]);
  }
  const fields = example as Record<string, unknown>;
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) =>
    variantsOf(fields[key], field as Schema, `${path}/${key}`).map((value) =>
      Object.assign({}, fields, { [key]: value }),
    ),
  );
}

for (const release of Object.keys(RELEASE_COMMITS)) {
  // `npm test` builds no release, because it must pass without the history and without a network.
  const needs = skipUnless(
    isBuilt(release),
    "run `node test/lab/released/build-programs.ts` to build the old releases",
  );
  test(`a hub of ${release} accepts every field and code that this agent sends to it`, needs, async () => {
    const released = await reportSchemaOf(release);
    expect(released.safeParse({ ...report.parse(FULL), unknown: true }).success).toBe(false);
    // A hub announces its version only from 0.3.0 on, and a report can be sent before it has done so.
    const announced = isAtLeast(release, "0.3.0") ? [release, null] : [null];
    for (const variant of [FULL, ...variantsOf(FULL, z.toJSONSchema(report), "")]) {
      for (const hub of announced) {
        expect(released.safeParse(reportForHub(report.parse(variant), hub)).error?.issues).toBeUndefined();
      }
    }
  });
}
