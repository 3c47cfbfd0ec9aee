import type { Answer } from "../../shared/contract/messages/protocol.ts";
import { formatError, isRefusal } from "../../shared/errors.ts";
import type { Clock } from "../../shared/ports.ts";
import { verifyDiff } from "../../shared/verify/diff.ts";
import {
  ANSWER_TIMEOUT_MS,
  type DiffRequest,
  nextDiffRequests,
  RETRY_AFTER_MS,
} from "../features/preview/diff-requests.ts";
import { isFinal, type Run } from "../rollout/model/run.ts";
import type { Batch, StoredDiff } from "../store/store.ts";
import type { EngineState } from "./engine-state.ts";
import type { RefusedMessage } from "./process-messages.ts";
import type { Publisher } from "./publisher.ts";
import type { RefusalLog } from "./refusal-log.ts";

export interface DiffCollectorDeps {
  state: EngineState;
  refusals: RefusalLog;
  publisher: Publisher;
  clock: Clock;
}

/**
 * Asks sites what a run would change there: one site for each diff that sites reported. Requests
 * are not stored, so a hub that restarts asks again.
 */
export class DiffCollector {
  private readonly deps: DiffCollectorDeps;
  private readonly requests = new Map<string, DiffRequest>();
  private requestCount = 0;

  constructor(deps: DiffCollectorDeps) {
    this.deps = deps;
  }

  /** Asks for the missing diffs. Returns true while answers are outstanding. */
  requestDiffs(): boolean {
    const { state, publisher, clock } = this.deps;
    const { diffs, previewGroups } = state;
    const now = clock.monotonic();
    for (const [id, { at }] of this.requests) if (now - at >= RETRY_AFTER_MS) this.requests.delete(id);
    const next = nextDiffRequests({
      runs: [...state.runs.values()]
        .filter((run) => !isFinal(run))
        .map((run) => ({ run: run.id, groups: previewGroups.groupsFor(run.target) }))
        .filter(({ groups }) => groups.length > 0),
      isStored: (run, diff) => diffs.get(run)?.has(diff) === true,
      storedCount: (run) => diffs.get(run)?.size ?? 0,
      isReachable: (site) => state.site(site).presence !== "offline",
      requests: [...this.requests.values()],
      now,
    });
    for (const { run, site, diff } of next) {
      this.requestCount += 1;
      // The time keeps the id unique across restarts, so an answer to an earlier process never
      // matches.
      const id = `diff-${clock.now().toString(36)}-${this.requestCount}`;
      this.requests.set(id, { run, site, diff, at: now });
      publisher.ask({ site, id, timeoutMs: ANSWER_TIMEOUT_MS, what: "diff", diff });
    }
    return this.requests.size > 0;
  }

  /**
   * Returns the requested diffs that match the reported hashes, and notices about those that do
   * not.
   */
  verifyAnswers(answers: readonly { site: string; body: Answer }[]): Pick<Batch, "diffs" | "notices"> {
    const diffs: StoredDiff[] = [];
    const refused: RefusedMessage[] = [];
    for (const { site, body } of answers) {
      const request = this.requests.get(body.id);
      if (request?.site !== site || body.diff === undefined) continue;
      try {
        const diff = verifyDiff(body.diff, request.diff, `answer of ${site}`);
        diffs.push({ run: request.run, hash: request.diff, diff });
        this.requests.delete(body.id);
      } catch (error) {
        if (!isRefusal(error)) throw error;
        // The request is treated as timed out, so that the hub asks the next site.
        this.requests.set(body.id, { ...request, at: this.deps.clock.monotonic() - ANSWER_TIMEOUT_MS });
        refused.push({ client: site, code: error.code, message: formatError(error) });
      }
    }
    return { diffs, notices: this.deps.refusals.messageRefusals(refused) };
  }

  /** Returns the runs whose stored diffs are not needed any more. */
  obsoleteRuns(runs: readonly Run[]): string[] {
    return runs.filter((run) => isFinal(run) && this.deps.state.diffs.has(run.id)).map(({ id }) => id);
  }
}
