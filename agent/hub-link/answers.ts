import type { Answer, Ask } from "../../shared/contract/messages/protocol.ts";
import type { LogQuery, SiteLogs } from "../../shared/contract/messages/site-logs.ts";
import type { SiteObjects } from "../../shared/contract/messages/site-objects.ts";
import type { OperationRequest, OperationResult } from "../../shared/contract/messages/site-operation.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { RateLimit } from "../../shared/rate-limit.ts";
import type { AgentStore } from "../store/store.ts";

const ANSWERS_PER_MINUTE = 12;
const MINUTE_MS = 60_000;
const REMEMBERED_QUESTIONS = 1000;
/**
 * An operation is accepted this long after its deadline, because the hub's clock may be a
 * little behind.
 */
const LATE_MS = 60_000;

interface AnswerDeps {
  store: AgentStore;
  clock: Clock;
  log: Log;
  boot: string;
  operations?: Operations;
  siteObjects(): Promise<SiteObjects>;
  siteLogs(query: LogQuery): Promise<SiteLogs>;
}

/** Without this interface, the agent refuses operations. */
export interface Operations {
  carryOut(request: OperationRequest): Promise<OperationResult>;
  /** Returns the time of the wall clock, or null if the clock is not synchronised. */
  syncedTime(): number | null;
}

/** Answers the hub's questions, a limited number of times a minute. */
export class Answers {
  private readonly deps: AnswerDeps;
  private readonly send: (body: Omit<Answer, "boot">) => void;
  private readonly limit: RateLimit;
  /** People who wait for actions keep asking, and must not use up the answers for everyone else. */
  private readonly resultLimit = new RateLimit(ANSWERS_PER_MINUTE, MINUTE_MS);
  /** There are two lists, so that these people cannot make the agent forget a request. */
  private readonly answeredIds = { results: [] as string[], others: [] as string[] };

  constructor(deps: AnswerDeps, send: Answers["send"]) {
    this.deps = deps;
    this.send = send;
    this.limit = new RateLimit(ANSWERS_PER_MINUTE, MINUTE_MS);
  }

  /** Checks the rate limit. Call this before doing any work for the answer with this id. */
  isAllowed(id: string): boolean {
    const isAllowed = this.limit.allows(this.deps.clock.monotonic());
    if (!isAllowed) this.deps.log.debug({ id }, "too many questions of the hub: not answered");
    return isAllowed;
  }

  answer(body: Omit<Answer, "boot">): void {
    if (this.isAllowed(body.id)) this.send(body);
  }

  answerQuestion(ask: Ask): void {
    if (ask.what === "objects") return void (this.isAllowed(ask.id) && this.sendObjects(ask.id));
    if (ask.what === "logs") return void this.sendLogs(ask);
    if (ask.what === "repair") return void this.operate(ask);
    const prepared = ask.what === "diff" ? this.deps.store.preparations() : [];
    const diff = prepared.find((found) => ask.what === "diff" && found.diff?.hash === ask.diff)?.diff?.changes;
    this.answer({ id: ask.id, ...(diff && { diff }) });
  }

  /**
   * A broker that replays an old question must not get new log lines, because no audit log would
   * show that access.
   */
  private async sendLogs({ id, boot, query }: Ask & { what: "logs" }): Promise<void> {
    const { log, siteLogs } = this.deps;
    if (this.answeredIds.others.includes(id)) return;
    if (boot !== this.deps.boot)
      return this.answer({ id, logs: { missing: "the agent has just restarted: try again" } });
    if (!this.takeOnce("others", id)) return;
    try {
      const logs = await siteLogs(query);
      log.info({ id, ...query, sent: "logs" in logs }, "the hub asked for logs");
      this.send({ id, logs });
    } catch (error) {
      log.error({ words: formatError(error) }, "cannot read logs for the hub");
    }
  }

  /** A broker must not be able to replay the request for an operation, or to delay it. */
  private async operate({ id, boot, deadline, request }: Ask & { what: "repair" }): Promise<void> {
    const { log, operations } = this.deps;
    const list = request.do === "result" ? "results" : "others";
    if (this.answeredIds[list].includes(id)) return;
    if (boot !== this.deps.boot || operations === undefined)
      return this.answer({ id, repair: { refused: "the agent has just restarted: try again" } });
    if (!this.takeOnce(list, id)) return;
    if ((operations.syncedTime() ?? 0) > Date.parse(deadline) + LATE_MS) {
      const refused = `the request expired at ${deadline}: try again, and check the clocks of hub and site`;
      return this.send({ id, repair: { refused } });
    }
    try {
      const result = await operations.carryOut(request);
      // The output of an action can contain secrets, so it stays out of the log.
      log.info({ id, ...request, ...result, run: undefined }, "the hub asked for a repair");
      this.send({ id, repair: result });
    } catch (error) {
      log.error({ words: formatError(error) }, "cannot carry out a repair for the hub");
    }
  }

  private takeOnce(list: "results" | "others", id: string): boolean {
    this.answeredIds[list] = [...this.answeredIds[list], id].slice(-REMEMBERED_QUESTIONS);
    return list === "results" ? this.resultLimit.allows(this.deps.clock.monotonic()) : this.isAllowed(id);
  }

  private async sendObjects(id: string): Promise<void> {
    try {
      this.send({ id, objects: await this.deps.siteObjects() });
    } catch (error) {
      this.deps.log.error({ words: formatError(error) }, "cannot list the objects for the hub");
    }
  }
}
