import type { Journal } from "../../shared/ports.ts";

/** Commands that finish faster show no progress. */
const SHOW_AFTER_MS = 1_000;
const REDRAW_MS = 500;
/** A log gets a line after this much silence. The longer the work takes, the rarer the lines. */
const LOG_AFTER_MS = 4_000;
const LOG_SHARE = 0.2;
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
 * work is done. Without a terminal, as in a pipeline, it is logged every few seconds.
 */
export class Progress {
  readonly #write: ((text: string) => void) | undefined;
  #log: ((line: string) => void) | undefined;
  #printedAt = performance.now();
  #label = "";
  /** If a bar is set, it replaces the label and the counts. */
  #bar = "";
  /** This is a count, because commands may do several things at once. */
  #running = 0;
  #startedAt = 0;
  #counts = new Map<string, number>();
  #drawnAt = 0;
  #isShown = false;

  /** `write` writes to a terminal, and `log` takes its place if there is none. */
  constructor(write: ((text: string) => void) | undefined, log?: (line: string) => void) {
    this.#write = write;
    this.#log = log;
  }

  /** A script that reads data may have joined standard error and standard output. */
  stopLogging(): void {
    this.#log = undefined;
  }

  /**
   * `mayPrompt` says that Git or ssh-keygen may ask for a password during this work. A timer would
   * draw over the prompt, so a terminal shows one word at once, and more when something is counted.
   */
  async during<T>(label: string, work: () => Promise<T>, { mayPrompt = false } = {}): Promise<T> {
    if (this.#write === undefined && this.#log === undefined) return work();
    const outer = this.#label;
    this.#label = label;
    if (this.#running === 0) {
      this.#startedAt = performance.now();
      this.#counts = new Map();
      this.#drawnAt = this.#startedAt;
    }
    this.#running += 1;
    if (mayPrompt) this.#announce(label);
    const timer = mayPrompt && this.#write ? undefined : setInterval(() => this.#draw(), REDRAW_MS).unref();
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.#running -= 1;
      this.#label = outer || this.#label;
      if (this.#running === 0) [this.#label, this.#bar] = ["", ""];
      if (this.#bar === "") this.#erase();
    }
  }

  /**
   * Yields the items, and shows how many are done. It needs no timer, which a busy loop would
   * block.
   */
  *over<T>(label: string, items: readonly T[]): Generator<T> {
    const startedAt = performance.now();
    let drawAt = startedAt + SHOW_AFTER_MS;
    try {
      for (const [done, item] of items.entries()) {
        const now = performance.now();
        if (now >= drawAt) {
          drawAt = now + REDRAW_MS;
          this.#show(`${label}, ${done} of ${items.length}`, now - startedAt);
        }
        yield item;
      }
    } finally {
      this.#erase();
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
      if (place === "before" && effect === "publish.push" && this.#running > 0) this.#announce("pushing");
      if (place === "after" && what !== undefined) {
        this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
        if (performance.now() - this.#drawnAt >= REDRAW_MS) this.#draw();
      }
      journal(effect, place);
    };
  }

  /** Call this before printing other output. */
  clear(): void {
    this.#printedAt = performance.now();
    this.#erase();
  }

  #erase(): void {
    if (this.#isShown) this.#write?.(CLEAR_LINE);
    this.#isShown = false;
  }

  #draw(): void {
    const now = performance.now();
    const elapsed = now - this.#startedAt;
    if (elapsed < SHOW_AFTER_MS || this.#label === "") return;
    this.#drawnAt = now;
    const counts = [...this.#counts].map(([what, count]) => `, ${what}: ${count}`);
    this.#show(this.#bar || `${this.#label}, ${Math.floor(elapsed / 1000)} s${counts.join("")}`, elapsed);
  }

  /** The cursor returns to the start of the line, so that a prompt replaces the word. */
  #announce(label: string): void {
    this.#write?.(`${CLEAR_LINE}${label.split(" ", 1)[0]}...\r`);
    this.#isShown = true;
  }

  #show(line: string, elapsedMs: number): void {
    this.#write?.(CLEAR_LINE + line);
    this.#isShown = true;
    if (performance.now() - this.#printedAt < Math.max(LOG_AFTER_MS, elapsedMs * LOG_SHARE)) return;
    this.#printedAt = performance.now();
    this.#log?.(line);
  }
}
