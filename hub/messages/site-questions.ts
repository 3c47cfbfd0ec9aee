import type { Answer } from "../../shared/contract/messages/protocol.ts";
import type { LogQuery, SiteLogs } from "../../shared/contract/messages/site-logs.ts";
import { type OperationRequest } from "../../shared/contract/messages/site-operation.ts";
import type { Clock } from "../../shared/ports.ts";
import { whyNotAsked } from "../fleet/reachability.ts";
import type { Site } from "../fleet/site.ts";
import type { OperationOutcome } from "../people/commands.ts";
import type { ObjectsAnswer } from "../views/snapshot.ts";
import type { Question } from "./ask-site.ts";

const ANSWER_TIMEOUT_MS = 20_000;
/**
 * An agent answers only 12 questions a minute, so people who ask again soon get the same answer.
 */
const REUSE_MS = 10_000;

interface SharedAnswer {
  answer: Promise<ObjectsAnswer>;
  cancelTimer?: () => void;
}

type Reply = Answer | { missing: string };

/** Asks sites on behalf of people, and waits for the answers. */
export class SiteQuestions {
  private readonly clock: Clock;
  private readonly ask: (question: Question & { site: string; id: string; timeoutMs: number }) => void;
  /** The unanswered questions, by id. */
  private readonly open = new Map<string, { site: string; settle(reply: Reply): void }>();
  /** The pending or recent answer to `objects`, by site. */
  private readonly shared = new Map<string, SharedAnswer>();
  private asked = 0;

  constructor({ clock, ask }: { clock: Clock; ask: SiteQuestions["ask"] }) {
    this.clock = clock;
    this.ask = ask;
  }

  /**
   * Sends one question on behalf of all callers who ask at about the same time. A repair makes the
   * last answer out of date.
   */
  objects(site: Site): Promise<ObjectsAnswer> {
    const { id } = site;
    const known = this.shared.get(id);
    if (known !== undefined) return known.answer;
    const answer: Promise<ObjectsAnswer> = this.request(site, { what: "objects" }).then((reply) => {
      const isLatest = this.shared.get(id) === shared;
      if (isLatest && "missing" in reply) this.forgetObjects(id);
      else if (isLatest) shared.cancelTimer = this.clock.after(REUSE_MS, () => this.forgetObjects(id));
      return "missing" in reply ? reply : { objects: reply.objects ?? [], at: this.clock.now() };
    });
    const shared: SharedAnswer = { answer };
    this.shared.set(id, shared);
    return answer;
  }

  private forgetObjects(site: string): void {
    this.shared.get(site)?.cancelTimer?.();
    this.shared.delete(site);
  }

  /** Unlike objects, logs are never shared between callers. */
  async logs(site: Site, query: LogQuery): Promise<SiteLogs> {
    const reply = await this.request(site, { what: "logs", boot: site.boot ?? "", query });
    return "missing" in reply ? reply : (reply.logs ?? { missing: "the site answered without logs" });
  }

  async operate(site: Site, request: OperationRequest): Promise<OperationOutcome> {
    const refused = whyNotAsked(site);
    if (refused !== null) return { refused };
    const reply = await this.request(site, { what: "repair", boot: site.boot ?? "", request });
    this.forgetObjects(site.id);
    return ("missing" in reply ? undefined : reply.repair) ?? { isUnanswered: true };
  }

  /** Receives all verified answers from sites, and ignores those to questions from elsewhere. */
  onAnswers(answers: readonly { site: string; body: Answer }[]): void {
    for (const { site, body } of answers) {
      const question = this.open.get(body.id);
      if (question?.site === site) question.settle(body);
    }
  }

  stop(): void {
    for (const { settle } of this.open.values()) settle({ missing: "the hub is stopping: try again" });
    for (const { cancelTimer } of this.shared.values()) cancelTimer?.();
    this.shared.clear();
  }

  private request(site: Site, question: Question): Promise<Reply> {
    const missing = whyNotAsked(site);
    if (missing !== null) return Promise.resolve({ missing });
    const { promise, resolve } = Promise.withResolvers<Reply>();
    this.asked += 1;
    // The time makes the id unique across restarts, so that an answer to an earlier hub process
    // does not match.
    const id = `${question.what}-${this.clock.now().toString(36)}-${this.asked}`;
    const settle = (reply: Reply): void => {
      cancelTimer();
      this.open.delete(id);
      resolve(reply);
    };
    const late = { missing: `the site did not answer within ${ANSWER_TIMEOUT_MS / 1000} s: try again` };
    const cancelTimer = this.clock.after(ANSWER_TIMEOUT_MS, () => settle(late));
    this.open.set(id, { site: site.id, settle });
    this.ask({ ...question, site: site.id, id, timeoutMs: ANSWER_TIMEOUT_MS });
    return promise;
  }
}
