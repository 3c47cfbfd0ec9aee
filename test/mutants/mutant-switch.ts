import { mutantId } from "./instrument.ts";

/** Decides the results of the instrumented conditions during one execution of a test. */
export class MutantSwitch {
  /** Holds the ids of the mutants that would have changed a result. No other can fail the test. */
  readonly reached = new Set<number>();
  evaluations = 0;
  readonly #active: ReadonlySet<number> | undefined;
  readonly #limit: number;

  /** `original` has recorded the same test without a mutant. */
  constructor(trial?: { mutants: readonly number[]; original: MutantSwitch }) {
    this.#active = trial && new Set(trial.mutants);
    // Counting finds an endless loop sooner than a timeout, and on any machine alike.
    this.#limit = trial === undefined ? Number.POSITIVE_INFINITY : 20 * trial.original.evaluations + 10_000;
  }

  mutate(condition: number, value: unknown): unknown {
    this.evaluations += 1;
    if (this.evaluations > this.#limit) throw new Error("the mutant causes an endless loop");
    const opposite = mutantId(condition, !value);
    if (this.#active === undefined) this.reached.add(opposite);
    return this.#active?.has(opposite) ? !value : value;
  }
}
