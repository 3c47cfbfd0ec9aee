import type { Journal } from "../../shared/ports.ts";

/** Commands that finish faster show no progress. */
const SHOW_AFTER_MS = 1_000;
const REDRAW_MS = 500;
const BAR_WIDTH = 20;
/** A line that wraps cannot be cleared. */
const LINE_WIDTH = 79;
const CLEAR_LINE = "\r\u001b[K";

/** Maps the effects in the journal to the counts that people see. */
const COUNTED: Readonly<Record<string, string>> = {
  "build.write": "files written",
  "sign.write": "signatures written",
};

/**
 * Shows one line in a terminal for work that takes longer than a second, such as
 * `building pos, 3 s` or `signing, 12 s, signatures written: 340`. The line disappears when the
 * work is done.
 */
export class Progress {
  readonly #write: ((text: string) => void) | undefined;
  #label = "";
  /** If a bar is set, it replaces the label and the counts. */
  #bar = "";
  /** This is a count, because commands may do several things at once. */
  #running = 0;
  #startedAt = 0;
  #counts = new Map<string, number>();
  #drawnAt = 0;
  #isShown = false;

  /** `write` writes to a terminal. It is undefined if there is no terminal. */
  constructor(write: ((text: string) => void) | undefined) {
    this.#write = write;
  }

  /**
   * `mayPrompt` says that Git or ssh-keygen may ask for a password during this work. The line is
   * then drawn only when something was counted, because a timer would draw over the prompt.
   */
  async during<T>(label: string, work: () => Promise<T>, { mayPrompt = false } = {}): Promise<T> {
    if (this.#write === undefined) return work();
    this.#label = label;
    if (this.#running === 0) {
      this.#startedAt = performance.now();
      this.#counts = new Map();
      this.#drawnAt = this.#startedAt;
    }
    this.#running += 1;
    const timer = mayPrompt ? undefined : setInterval(() => this.#draw(), REDRAW_MS).unref();
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.#running -= 1;
      if (this.#running === 0) [this.#label, this.#bar] = ["", ""];
      if (this.#bar === "") this.clear();
    }
  }

  /**
   * Yields the items, and shows how many are done. It needs no timer, which a busy loop would
   * block.
   */
  *over<T>(label: string, items: readonly T[]): Generator<T> {
    let drawAt = performance.now() + SHOW_AFTER_MS;
    try {
      for (const [done, item] of items.entries()) {
        if (this.#write !== undefined && performance.now() >= drawAt) {
          drawAt = performance.now() + REDRAW_MS;
          this.#write(`${CLEAR_LINE}${label}, ${done} of ${items.length}`);
          this.#isShown = true;
        }
        yield item;
      }
    } finally {
      this.clear();
    }
  }

  /** Shows a bar until the work of `during` ends. `share` ranges from 0 to 1. */
  showBar(share: number, text: string): void {
    const done = Math.min(1, share || 0);
    const bar = "#".repeat(Math.floor(done * BAR_WIDTH)).padEnd(BAR_WIDTH, ".");
    this.#bar = `[${bar}] ${Math.floor(done * 100)} % ${text}`.slice(0, LINE_WIDTH);
  }

  /** Wraps the journal so that its effects are also counted for the progress line. */
  counting(journal: Journal): Journal {
    return (effect, place) => {
      const what = COUNTED[effect];
      if (place === "before" && effect === "publish.push") this.clear();
      if (place === "after" && what !== undefined) {
        this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
        if (performance.now() - this.#drawnAt >= REDRAW_MS) this.#draw();
      }
      journal(effect, place);
    };
  }

  /** Call this before printing other output. */
  clear(): void {
    if (this.#isShown) this.#write?.(CLEAR_LINE);
    this.#isShown = false;
  }

  #draw(): void {
    const now = performance.now();
    const elapsed = now - this.#startedAt;
    if (elapsed < SHOW_AFTER_MS || this.#label === "") return;
    this.#drawnAt = now;
    const counts = [...this.#counts].map(([what, count]) => `, ${what}: ${count}`);
    this.#write?.(CLEAR_LINE + (this.#bar || `${this.#label}, ${Math.floor(elapsed / 1000)} s${counts.join("")}`));
    this.#isShown = true;
  }
}
