import type * as z from "zod/mini";
import { schemaError, validationIssues } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, type Json } from "../../../shared/kubernetes/kube-object.ts";
import { ErrorList } from "../../build/error-list.ts";
import {
  type Application,
  type Findings,
  formatPlace,
  type OldObject,
  type Place,
  type Variable,
} from "./application.ts";

export function finding(place: Place, message: string, fix: string): AppError {
  return new AppError("unsupported", message, { where: formatPlace(place), fix });
}

/** A file outside the folders of the clusters would give its values to all of them. */
export const SAVE_FROM_CLUSTER = "save it in the checkout; with several clusters, save each one's own in its folder";

export function pruneNote(place: Place, tool: Application["tool"]): AppError {
  const message = `${tool} does not prune here, but a site deletes the objects that you later remove from a bundle`;
  return finding(place, message, "protect an object with the annotation `skerry.dev/prune: never`");
}

/** This note names something that was not compared, so no result may be called the same. */
export class Gap extends AppError {
  /** Follows the words "Not compared:". */
  readonly subject: string;

  constructor(subject: string, { code, message, where, fix }: AppError) {
    super(code, message, { where, fix });
    this.subject = subject;
  }
}

export function gap(subject: string, place: Place, message: string, fix = "read the dry run before the takeover"): Gap {
  return new Gap(subject, finding(place, message, fix));
}

export function gapsIn({ notes = [] }: Partial<Findings>): Gap[] {
  return [...new Set(notes)].filter((each) => each instanceof Gap);
}

/** Returns null after an error, and keeps the error, so that it stops only one application. */
export async function attempt<T>({ problems }: Findings, work: () => T | Promise<T>): Promise<T | null> {
  const errors = new ErrorList();
  const result = await errors.attempt<T | null>(work, null);
  problems.push(...errors.sorted());
  return result;
}

/** Like `attempt`, for work that the applications of several clusters share. */
export async function attemptAll<T>(all: readonly Findings[], work: () => T | Promise<T>): Promise<T | null> {
  const problems: AppError[] = [];
  const result = await attempt({ problems, notes: [] }, work);
  for (const each of all) each.problems.push(...problems);
  return result;
}

/**
 * Parses the `spec` of an object. Each setting that the schema lacks gets a note, unless `harmless`
 * matches its path, so that a setting from a newer Flux or Argo CD is never dropped silently.
 */
export function readSpec<T>(schema: z.ZodMiniType<T>, from: OldObject, harmless: RegExp, notes: AppError[]): T {
  const spec = withoutNulls(from.object["spec"] ?? {});
  const result = schema.safeParse(spec, { reportInput: true });
  if (!result.success) throw schemaError(validationIssues(result.error.issues, ["spec"]), () => formatPlace(from));
  for (const path of droppedPaths(spec, result.data).filter((each) => !harmless.test(each))) {
    const fix = "check whether the application needs it; docs/start/import.md lists the equivalents";
    notes.push(
      gap(
        `the setting spec.${path}`,
        from,
        `the setting spec.${path} of the ${from.object.kind} is not converted`,
        fix,
      ),
    );
  }
  return result.data;
}

/** The API server drops a setting that is null. In Helm values, null deletes a default. */
function withoutNulls(value: Json): Json {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).filter(([, item]) => item !== null);
  return Object.fromEntries(
    entries.map(([key, item]) => [key, /^values(?:Object)?$/.test(key) ? item : withoutNulls(item)]),
  );
}

function droppedPaths(given: Json, parsed: unknown): string[] {
  if (Array.isArray(given) && Array.isArray(parsed)) return given.flatMap((item, at) => droppedPaths(item, parsed[at]));
  if (!isJsonObject(given) || !isJsonObject(parsed)) return [];
  return Object.entries(given).flatMap(([key, item]) => {
    if (key in parsed) return droppedPaths(item, parsed[key]).map((path) => `${key}.${path}`);
    return ["false", '""', "{}", "[]"].includes(JSON.stringify(item)) ? [] : [key];
  });
}

/** Reports a variable at a place where a site cannot insert it, so that the user must decide. */
export class NeedsDecision extends AppError {
  readonly variable: Variable;
  /** Is true if a container could read the value from a Secret instead. */
  readonly isMovable: boolean;

  constructor(variable: Variable, place: Place, use: string, isMovable = false) {
    super("variable", use, { where: formatPlace(place) });
    this.variable = variable;
    this.isMovable = isMovable;
  }
}
