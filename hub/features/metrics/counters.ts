import { TOPIC_KINDS, type TopicKind } from "../../../shared/contract/messages/protocol.ts";
import { type ErrorCode, formatError, REFUSAL_CODES } from "../../../shared/errors.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { Histogram } from "../../../shared/prometheus-text.ts";
import type { BusEvents } from "../../broker/bus.ts";
import type { PolledRepository } from "../../repository/repository-poller.ts";
import type { Batch, Writer } from "../../store/store.ts";
import { increment } from "./increment.ts";

/** The broker uses this interface to query and notify the engine. */
type SiteEvents = BusEvents & { isKnownSite(site: string): boolean };

/** Counts what enters and leaves the engine, since the start of the hub. */
export class HubCounters {
  readonly messages = new Map<TopicKind, number>();
  /** Counts the messages that were not stored, which sites must send again. */
  unstored = 0;
  /** Measures the time from the arrival of a message until it is stored and may be acknowledged. */
  readonly ingest = new DurationHistogram();
  readonly commits = new DurationHistogram();
  failedCommits = 0;
  /**
   * Counts refusals by who refused and by code. Each count starts at 0, because Prometheus misses
   * the first increase of a new series.
   */
  readonly refusals = { hub: noRefusals(), site: noRefusals() };
  /** Holds the last refusal for each code, except for the versions that sites report. */
  readonly lastRefusals = new Map<ErrorCode, { at: number; message: string }>();
  /** This is a wall-clock time in ms, or null before the first successful poll. */
  repositoryReadAt: number | null = null;
  /** Says why the last poll of the repository failed, or is null if it succeeded. */
  pollFailure: string | null = null;
  /** The newest commit of `main` that a poll has read, and when it did. */
  mainRead: { commit: string; at: number } | null = null;
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  countMessages(events: SiteEvents): SiteEvents {
    return {
      isKnownSite: (site) => events.isKnownSite(site),
      onMessage: async (message) => {
        const startedAt = this.clock.monotonic();
        try {
          await events.onMessage(message);
        } catch (error) {
          this.unstored += 1;
          throw error;
        }
        const kind = TOPIC_KINDS.find((known) => message.topic.endsWith(`/${known}`));
        if (kind !== undefined) increment(this.messages, kind);
        this.ingest.observe((this.clock.monotonic() - startedAt) / 1000);
      },
      onViolation: (violation) => events.onViolation(violation),
    };
  }

  countCommits(writer: Pick<Writer, "commit">): Pick<Writer, "commit"> {
    return {
      commit: async (effect, batch) => {
        const startedAt = this.clock.monotonic();
        try {
          await writer.commit(effect, batch);
        } catch (error) {
          this.failedCommits += 1;
          throw error;
        }
        this.commits.observe((this.clock.monotonic() - startedAt) / 1000);
        this.countRefusals(batch);
      },
    };
  }

  countPolls(repository: PolledRepository): PolledRepository {
    return {
      poll: async (onRead) => {
        try {
          const state = await repository.poll(onRead);
          this.repositoryReadAt = this.clock.now();
          this.pollFailure = null;
          const commit = state?.mainCommits[0]?.id;
          if (commit !== undefined && commit !== this.mainRead?.commit)
            this.mainRead = { commit, at: this.clock.now() };
          return state;
        } catch (error) {
          this.pollFailure = formatError(error);
          throw error;
        }
      },
    };
  }

  private countRefusals({ notices = [], events = [] }: Batch): void {
    for (const { at, event } of notices) {
      if (event.kind !== "refused" || event.code === undefined) continue;
      increment(this.refusals.hub, event.code);
      this.lastRefusals.set(event.code, { at, message: event.words ?? "" });
    }
    for (const { site, at, event } of events) {
      const { kind, code, digest, words = "" } = event;
      if (kind !== "refused" || code === undefined) continue;
      increment(this.refusals.site, code);
      if (digest === undefined && REFUSAL_CODES.some((each) => each === code))
        this.lastRefusals.set(code, { at, message: `${site}: ${words}` });
    }
  }
}

function noRefusals(): Map<ErrorCode, number> {
  return new Map(REFUSAL_CODES.map((code) => [code, 0]));
}

/** The buckets range from half a millisecond to 10 s. */
const LIMITS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

/** Counts durations in seconds. */
class DurationHistogram implements Histogram {
  readonly limits = LIMITS;
  readonly counts: number[] = [...LIMITS, 0].fill(0);
  sum = 0;

  observe(seconds: number): void {
    const index = LIMITS.findIndex((limit) => seconds <= limit);
    const bucket = index === -1 ? LIMITS.length : index;
    this.counts[bucket] = (this.counts[bucket] ?? 0) + 1;
    this.sum += seconds;
  }
}
