import { formatError } from "../../../shared/errors.ts";
import type { Clock, Journal, Log } from "../../../shared/ports.ts";
import { type AdoptDeps, adopt } from "./adopt.ts";
import { onRequestChange, readRequest, writeAnswer } from "./request-files.ts";

const RETRY_MS = 5_000;

export interface RequestWatcherDeps extends AdoptDeps {
  requestDir: string;
  clock: Clock;
  journal: Journal;
  log: Log;
  /** This is called after each request, because a version may have been adopted. */
  onChange(): void;
}

/**
 * Answers the requests in the folder, one after the other. Returns a function that stops the
 * watcher after the current request.
 */
export function watchAdoptRequests(deps: RequestWatcherDeps): () => Promise<void> {
  const { requestDir, clock, journal, log, onChange } = deps;
  let running: Promise<void> | null = null;
  let isStopped = false;
  let cancelRetry = (): void => {};
  const answerRequest = async (): Promise<void> => {
    const request = readRequest(requestDir);
    if (request === null) return;
    const answer = await adopt(request, deps);
    log.info({ ...request, lines: answer.lines }, "adopted");
    onChange();
    journal("adopt.answer", "before");
    writeAnswer(requestDir, answer);
    journal("adopt.answer", "after");
  };
  const check = (): void => {
    if (isStopped || running !== null || readRequest(requestDir) === null) return;
    running = answerRequest().then(
      () => {
        running = null;
        check();
      },
      (error: unknown) => {
        // The usual cause is a full disk. The request file is still there for the next attempt.
        running = null;
        log.error({ words: formatError(error) }, "cannot answer the adopt request; retrying in 5 seconds");
        cancelRetry = clock.after(RETRY_MS, check);
      },
    );
  };
  const stopWatching = onRequestChange(requestDir, check);
  check();
  return async () => {
    isStopped = true;
    cancelRetry();
    stopWatching();
    await running;
  };
}
