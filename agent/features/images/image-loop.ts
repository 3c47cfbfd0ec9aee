import { formatError } from "../../../shared/errors.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { SerialRunner } from "../../../shared/process/serial-runner.ts";
import type { ImageKeeper, WantedImages } from "./image-keeper.ts";
import { type ImageState, isMissing } from "./image-state.ts";

interface ImageLoopDeps {
  keeper: Pick<ImageKeeper, "sync">;
  clock: Clock;
  log: Log;
  /** This is called when the image state of a revision has changed. */
  onChange(): void;
}

const MIN_PAUSE_MS = 500;
/**
 * This is shorter than the kubelet's first backoff, during which the Pod's status shows why a pull
 * failed.
 */
const WAITING_PAUSE_MS = 5_000;
const RESTING_PAUSE_MS = 60_000;
/**
 * A new `unprotected` state is checked again after this time. For about a second after its start,
 * an API server refuses even users that have the permission.
 */
const CONFIRM_AFTER_MS = 2_000;

/**
 * Runs the image keeper outside of the reconcile cycle. Passes are frequent after a change, and
 * rare when nothing changes.
 */
export class ImageLoop {
  private readonly deps: ImageLoopDeps;
  private readonly runner: SerialRunner;
  private wanted: readonly WantedImages[] = [];
  private namespaces: readonly string[] = [];
  private wantedKey: string | null = null;
  private changedAt = 0;
  private states: ReadonlyMap<string, ImageState> = new Map();
  private isConfirming = false;

  constructor(deps: ImageLoopDeps) {
    this.deps = deps;
    this.runner = new SerialRunner(deps.clock, () => this.run());
  }

  /** Returns undefined until a pass has seen this revision. */
  stateOf(key: string): ImageState | undefined {
    return this.states.get(key);
  }

  /** Replaces the list of wanted revisions. */
  want(wanted: readonly WantedImages[], namespaces: readonly string[]): void {
    this.wanted = wanted;
    this.namespaces = namespaces;
    const wantedKey = wanted
      .map(({ key, isNext, isEmergency, isUrgent }) => `${key} ${isNext} ${isEmergency} ${isUrgent}`)
      .join();
    if (wantedKey === this.wantedKey) return;
    this.wantedKey = wantedKey;
    this.changedAt = this.deps.clock.monotonic();
    this.runner.wake();
  }

  wake(): void {
    this.runner.wake();
  }

  stop(): Promise<void> {
    return this.runner.stop();
  }

  private async run(): Promise<void> {
    const { keeper, clock, log, onChange } = this.deps;
    try {
      const states = await keeper.sync(this.wanted, this.namespaces);
      // A version must not start with an image that is known to be refused.
      for (const [key, before] of this.states) {
        if (before.state === "refused" && states.get(key)?.state === "unprotected") states.set(key, before);
      }
      const losesProtection = [...states].some(
        ([key, { state }]) => state === "unprotected" && this.stateOf(key)?.state !== state,
      );
      this.isConfirming = losesProtection && !this.isConfirming;
      if (this.isConfirming) return this.runner.wakeIn(CONFIRM_AFTER_MS);
      const isChanged = JSON.stringify([...states]) !== JSON.stringify([...this.states]);
      this.states = states;
      if (isChanged) onChange();
      const longest = [...states.values()].some(isMissing) ? WAITING_PAUSE_MS : RESTING_PAUSE_MS;
      this.runner.wakeIn(Math.min(longest, MIN_PAUSE_MS + (clock.monotonic() - this.changedAt) / 4));
    } catch (error) {
      log.warn({ words: formatError(error) }, "cannot check the images on the nodes; trying again");
      this.runner.wakeIn(WAITING_PAUSE_MS);
    }
  }
}
