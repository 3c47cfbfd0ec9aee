import { AppError, allErrorsIn } from "../../shared/errors.ts";

/** Collects the errors of independent checks, so that the user sees all of them at once. */
export class ErrorList {
  readonly #errors: AppError[] = [];

  add(errors: Iterable<AppError>): void {
    this.#errors.push(...errors);
  }

  /** Returns the result of a check, or `fallback` if it throws an `AppError`. */
  async attempt<T>(check: () => T | Promise<T>, fallback: T): Promise<T> {
    try {
      return await check();
    } catch (error) {
      const errors = allErrorsIn(error);
      if (!errors.every((each) => each instanceof AppError)) throw error;
      this.add(errors);
      return fallback;
    }
  }

  /**
   * Sorts the errors by file and line. An error that several forms of an object share is listed
   * once.
   */
  sorted(): AppError[] {
    const distinct = new Map(this.#errors.map((error) => [`${error.message} ${error.where}`, error]));
    return [...distinct.values()].toSorted((a, b) => compareLocations(locationOf(a), locationOf(b)));
  }
}

/** Returns a single error unchanged, and several errors as an `AggregateError`. */
export function combineErrors(errors: readonly AppError[]): Error {
  const [first, ...others] = errors;
  return first !== undefined && others.length === 0 ? first : new AggregateError(errors, `${errors.length} errors`);
}

function locationOf({ where = "" }: AppError): { file: string; line: number } {
  const [, file = where, line = "0"] = /^(.*?):(\d+)(?: |$)/.exec(where) ?? [];
  return { file, line: Number(line) };
}

function compareLocations(a: ReturnType<typeof locationOf>, b: ReturnType<typeof locationOf>): number {
  if (a.file !== b.file) return a.file < b.file ? -1 : 1;
  return a.line - b.line;
}
