import * as z from "zod/mini";
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import { apiGroupOf, isJsonObject, type Json, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import type { Application } from "../application.ts";
import { finding } from "../findings.ts";

const text = z.string();
export const ignoreDifferences = z.partial(
  z.object({
    group: text,
    kind: text,
    name: text,
    namespace: text,
    jsonPointers: z.array(text),
    jqPathExpressions: z.array(text),
  }),
);

/**
 * Matches one step of a jq path: a key, an index, all items, or a comparison that selects items.
 */
const STEP =
  /[\s|]*(?:\.(?<key>\w+)|\.?\[?"(?<quoted>[^"]+)"\]?|\.?\[(?<index>\d*)\]|select\(\s*\.(?<field>\w+)\s*==\s*"(?<equals>[^"]*)"\s*\))\??/gy;

export function addIgnoredFields(application: Application, rule: z.infer<typeof ignoreDifferences>): void {
  const paths = (rule.jqPathExpressions ?? []).flatMap((expression) => {
    if (expression.replaceAll(STEP, "").trim() === "") return [[...expression.matchAll(STEP)]];
    const fix = "list these fields under drift.ignore in bundle.yaml";
    application.notes.push(
      finding(application, `the expression \`${expression}\` of ignoreDifferences is not converted`, fix),
    );
    return [];
  });
  application.ignored.push((object) => {
    const { kind, name, namespace } = refOf(object);
    const group = apiGroupOf(object);
    const pairs = [
      [rule.group ?? "", group],
      [rule.kind, kind],
      [rule.name || "*", name],
      [rule.namespace || "*", namespace],
    ];
    if (pairs.some(([wanted, actual]) => wanted !== "*" && wanted !== actual)) return [];
    return [...(rule.jsonPointers ?? []), ...paths.flatMap((steps) => pointersOf(object, steps))];
  });
}

function pointersOf(value: Json | undefined, [step, ...rest]: readonly RegExpExecArray[]): string[] {
  if (step === undefined) return [""];
  const { key, quoted, index, field, equals } = step.groups ?? {};
  if (field !== undefined) return isJsonObject(value) && value[field] === equals ? pointersOf(value, rest) : [];
  const members = new Map(typeof value === "object" ? Object.entries(value ?? {}) : []);
  const keys = index === "" ? [...members.keys()] : [key ?? quoted ?? index ?? ""];
  return keys.flatMap((each) => pointersOf(members.get(each), rest).map((pointer) => jsonPointer([each]) + pointer));
}
