/**
 * Git has no time limit that covers HTTP, SSH and its own protocol, and a limit for the whole
 * command would end large transfers on slow lines. So Git writes what it sends and receives into a
 * trace file, and a transfer counts as silent while that file does not grow.
 * See https://git-scm.com/docs/git#Documentation/git.txt-codeGITTRACEPACKETcode
 */
import { mkdtempSync, rmSync, statSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Counting checks instead of time keeps a laptop's sleep from ending a transfer. */
const CHECKS = 60;

export interface SilenceWatch {
  /** Git needs these variables. */
  env: Readonly<Record<string, string>>;
  /** Is aborted when the silence has reached its limit. */
  signal: AbortSignal;
  /** Reports a sign of life that the trace does not have. */
  noteActivity(): void;
  end(): void;
}

/** The time does not count while `isBusy` says that Git waits for something on this machine. */
export function watchForSilence(limitMs: number, isBusy: () => boolean = () => false): SilenceWatch {
  const folder = mkdtempSync(join(tmpdir(), "skerry-transfer-"));
  const trace = join(folder, "trace");
  const silence = new AbortController();
  let silentChecks = 0;
  const timer = setInterval(() => {
    const hasGrown = (statSync(trace, { throwIfNoEntry: false })?.size ?? 0) > 0;
    // The trace has a copy of all that Git downloads, so it must not pile up.
    if (hasGrown) truncateSync(trace);
    silentChecks = hasGrown || isBusy() ? 0 : silentChecks + 1;
    if (silentChecks >= CHECKS) silence.abort();
  }, limitMs / CHECKS);
  return {
    env: { GIT_TRACE_PACKET: trace, GIT_TRACE_PACKFILE: trace },
    signal: silence.signal,
    noteActivity: () => {
      silentChecks = 0;
    },
    end: () => {
      clearInterval(timer);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
