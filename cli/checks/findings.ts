import type { AppError } from "../../shared/errors.ts";
import type { Harm } from "../build/harms.ts";

/** Holds what one check has found. `CheckResult` explains the lists of texts. */
export interface Findings {
  /** Nobody can accept these. */
  errors?: readonly AppError[];
  harms?: readonly Harm[];
  warnings?: readonly string[];
  reminders?: readonly string[];
  notes?: readonly string[];
  effects?: readonly string[];
  notChecked?: readonly string[];
  /** The hub has left these questions open, such as "whether the images fit the nodes". */
  forHub?: readonly string[];
}

export function mergeFindings(all: readonly Findings[]): Required<Findings> {
  const texts = (read: (findings: Findings) => readonly string[] | undefined): string[] => [
    ...new Set(all.flatMap((each) => read(each) ?? [])),
  ];
  return {
    errors: all.flatMap(({ errors = [] }) => errors),
    harms: all.flatMap(({ harms = [] }) => harms),
    warnings: texts((each) => each.warnings),
    reminders: texts((each) => each.reminders),
    notes: texts((each) => each.notes),
    effects: texts((each) => each.effects),
    notChecked: texts((each) => each.notChecked),
    forHub: texts((each) => each.forHub),
  };
}
