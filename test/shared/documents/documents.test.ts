import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type * as z from "zod/mini";
import { bundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson, parseCanonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { fleetHead } from "../../../shared/contract/documents/fleet-head.ts";
import { rolloutFile } from "../../../shared/contract/documents/rollout.ts";
import { rolloutAuthorization } from "../../../shared/contract/documents/rollout-authorization.ts";
import { rootDocument } from "../../../shared/contract/documents/root.ts";
import { siteRecord } from "../../../shared/contract/documents/site-record.ts";
import { jsonPointer, validate } from "../../../shared/contract/documents/validate.ts";
import { assignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { eventBatch } from "../../../shared/contract/messages/event.ts";
import { ack, hello } from "../../../shared/contract/messages/protocol.ts";
import { report } from "../../../shared/contract/messages/report.ts";
import { AppError } from "../../../shared/errors.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { changedAt, isObject, type Place, places } from "./document-places.ts";

/** `test/golden/documents/<kind>/` has the smallest and the fullest example of each format. */
interface Format {
  schema: z.ZodMiniType;
  /** Features of the full example that this version does not support. */
  unsupported: readonly string[];
  unsupportedIn(document: unknown): string[];
}

function format<T>(
  schema: z.ZodMiniType<T>,
  unsupportedIn: (document: T) => string[],
  ...unsupported: string[]
): Format {
  return { schema, unsupported, unsupportedIn: (document) => unsupportedIn(validate(schema, document, "golden")) };
}

const all = () => [];
const FORMATS: Readonly<Record<string, Format>> = {
  root: format(rootDocument, all),
  head: format(fleetHead, all),
  move: format(rolloutAuthorization, all),
  bundle: format(bundleManifest, all),
  site: format(siteRecord, all),
  assignment: format(assignmentSet, all),
  report: format(report, all),
  event: format(eventBatch, all),
  hello: format(hello, all),
  ack: format(ack, all),
  rollout: format(rolloutFile, all),
};

/** These messages only describe, so their reader drops what it does not know. */
const TOLERANT: ReadonlySet<string> = new Set(["report", "event", "hello"]);

const FOLDER = new URL("../../golden/documents/", import.meta.url);

function golden(kind: string, which: "minimal" | "full"): { text: string; value: unknown; format: Format } {
  const format = FORMATS[kind];
  if (format === undefined) throw new Error(`no format ${kind}`);
  const file = `${kind}/${which}.${kind === "rollout" ? "yaml" : "json"}`;
  const text = readFileSync(new URL(file, FOLDER), "utf8");
  const value =
    kind === "rollout" ? readYaml(text, file, format.schema) : parseCanonicalJson(Buffer.from(text), file, 1024 * 1024);
  return { text, value, format };
}

/** The pointer in a `schema` error. Other errors fail the test. */
function refusedAt(schema: z.ZodMiniType, document: unknown): string | null {
  try {
    validate(schema, document, "golden");
    return null;
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "schema") throw error;
    return error.where?.replace(/^golden \/?/, "/") ?? "";
  }
}

const SAMPLES = Object.keys(FORMATS).flatMap((kind) =>
  (["minimal", "full"] as const).map((which): [string, "minimal" | "full"] => [kind, which]),
);

it("every folder of examples has its format in this test", () => {
  expect(readdirSync(FOLDER).toSorted()).toEqual(Object.keys(FORMATS).toSorted());
});

describe.each(SAMPLES)("%s, %s", (kind, which) => {
  const { text, value, format } = golden(kind, which);
  const found = [...places(format.schema, value)];

  it("is read, and written as the same bytes", () => {
    const read = validate(format.schema, value, "golden");
    if (kind === "rollout") expect(JSON.parse(canonicalJson(read))).toEqual(value);
    else expect(canonicalJson(read)).toBe(text);
  });

  it("is refused without a required key, with its name", () => {
    const cases = found.flatMap((place) => place.required.map((key): [Place, string] => [place, key]));
    expect(cases.length).toBeGreaterThanOrEqual(3);
    for (const [place, key] of cases) {
      const without = changedAt(value, place.path, (at) =>
        Object.fromEntries(Object.entries(at as object).filter(([each]) => each !== key)),
      );
      expectNamed(format.schema, without, [...place.path, key], place.union);
    }
  });

  it(TOLERANT.has(kind) ? "is read without an unknown key" : "is refused with an unknown key, with its name", () => {
    for (const place of found) {
      if (place.sort === "object" && TOLERANT.has(kind))
        expect(validate(format.schema, withKey(value, place, "zzz"), "golden")).toEqual(value);
      else if (place.sort === "object")
        expectNamed(format.schema, withKey(value, place, "zzz"), [...place.path, "zzz"], place.union);
      if (place.ruledKeys) expectNamed(format.schema, withKey(value, place, "!"), [...place.path, "!"], place.union);
    }
  });

  it("is refused with a value of another type, with its key", () => {
    for (const place of found) {
      for (const wrong of place.wrong) {
        expectNamed(
          format.schema,
          changedAt(value, place.path, () => wrong),
          place.path,
          place.union,
        );
      }
    }
  });
});

describe.each(Object.keys(FORMATS))("%s", (kind) => {
  it("has only required keys in its minimal example", () => {
    const { value, format } = golden(kind, "minimal");
    const surplus = [...places(format.schema, value)].flatMap((place) =>
      place.sort === "object" && isObject(place.value) && place.union === undefined
        ? Object.keys(place.value).filter((key) => !place.required.includes(key))
        : [],
    );
    expect(surplus).toEqual([]);
  });

  it("has all keys of the format in its full example", () => {
    const { value, format } = golden(kind, "full");
    const byShape = new Map<string, { known: readonly string[]; seen: Set<string> }>();
    for (const place of places(format.schema, value)) {
      if (place.known.length === 0 || !isObject(place.value)) continue;
      const shape = place.known.join();
      const entry = byShape.get(shape) ?? { known: place.known, seen: new Set() };
      for (const key of Object.keys(place.value)) entry.seen.add(key);
      byShape.set(shape, entry);
    }
    for (const { known, seen } of byShape.values()) expect([...seen].toSorted()).toEqual(known.toSorted());
  });

  it("says what this version does not do: nothing of the minimal example, all of it in the full one", () => {
    const minimal = golden(kind, "minimal");
    expect(minimal.format.unsupportedIn(minimal.value)).toEqual([]);
    const full = golden(kind, "full");
    expect(full.format.unsupportedIn(full.value).toSorted()).toEqual(full.format.unsupported.toSorted());
  });
});

function withKey(document: unknown, place: Place, key: string): unknown {
  return changedAt(document, place.path, (at) => ({ ...(at as object), [key]: "text" }));
}

/** In a union, an error may name the union or any part around the place. */
function expectNamed(schema: z.ZodMiniType, document: unknown, path: Place["path"], union: number | undefined): void {
  const expected = path.length === 0 ? "/" : jsonPointer(path);
  const named = refusedAt(schema, document);
  if (union === undefined) return expect(named, `at ${expected}`).toBe(expected);
  expect(named, `at ${expected}`).not.toBeNull();
  expect(`${expected}/`.startsWith(`${named}/`), `${named} for ${expected}`).toBe(true);
  expect(named?.startsWith(jsonPointer(path.slice(0, union))), `${named} for ${expected}`).toBe(true);
}
