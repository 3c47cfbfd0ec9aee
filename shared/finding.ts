import { plainText } from "./plain-text.ts";

/** The result of one check by a `doctor` command, which tests what a program needs to run. */
export interface Finding {
  check: string;
  isOk: boolean;
  message: string;
  /** Tells the user what to do. It is null if there is nothing to do. */
  fix: string | null;
}

export const ok = (check: string, message: string): Finding => ({ check, isOk: true, message, fix: null });
export const bad = (check: string, message: string, fix: string): Finding => ({ check, isOk: false, message, fix });
/** A note is no fault, but says something that the user may want to change. */
export const note = (check: string, message: string, fix: string): Finding => ({ check, isOk: true, message, fix });

const CHECK_WIDTH = 11;

export function findingLines(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ check, isOk, message, fix }) => [
    `${isOk ? (fix === null ? "ok    " : "note  ") : "wrong "} ${check.padEnd(CHECK_WIDTH)} ${plainText(message)}`,
    ...(fix === null ? [] : [`${" ".repeat(CHECK_WIDTH + 8)}to do: ${plainText(fix)}`]),
  ]);
}
