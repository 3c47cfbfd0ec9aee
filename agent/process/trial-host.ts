import * as z from "zod/mini";
import type { Clock } from "../../shared/ports.ts";
import { sleep } from "../../shared/process/sleep.ts";
import type { Puller } from "../sources/puller.ts";
import type { TrialState } from "../target/trial-state.ts";
import type { HubAccess } from "./hub-access.ts";

/**
 * A newer agent on trial sends these requests to the acting agent, through the socket in their
 * shared data folder. The two may be of different releases, so unknown keys are ignored.
 */
const trialRequest = z.discriminatedUnion("ask", [
  /** The message is shown in the health of the new Deployment. */
  z.object({ ask: z.literal("say"), message: z.string() }),
  z.object({ ask: z.literal("borrow-hub") }),
  z.object({ ask: z.literal("return-hub"), reached: z.boolean() }),
  /** The newer agent reaches none of its sources. */
  z.object({ ask: z.literal("check-sources") }),
  /** A person must do something first. */
  z.object({ ask: z.literal("wait"), message: z.string() }),
]);
export type TrialRequest = z.infer<typeof trialRequest>;

/**
 * `boot` is the boot nonce that the newer agent must use. `works` says whether the acting agent
 * itself reaches the hub or a source.
 */
export interface TrialAnswer {
  boot?: string;
  /** The number in the last password with this nonce. */
  number?: number;
  works?: boolean;
}

/** The acting agent tries for this long to do what the newer agent could not. */
const CHECK_MS = 30_000;
const POLL_MS = 250;
const MAX_MESSAGE_LENGTH = 500;

interface TrialHostDeps {
  clock: Clock;
  hub: HubAccess;
  puller: Pick<Puller, "pullNow" | "sourceStatus">;
  trial: TrialState;
}

/**
 * Answers a newer agent on trial. A check that both agents fail says nothing about the new version,
 * so the deadline of that version starts again.
 */
export async function answerTrial(body: unknown, deps: TrialHostDeps): Promise<TrialAnswer> {
  const request = trialRequest.parse(body);
  const { clock, hub, puller, trial } = deps;
  const works = async (check: () => boolean): Promise<TrialAnswer> => {
    const isWorking = await becomesTrue(check, clock);
    if (!isWorking) trial.postponedAt = clock.monotonic();
    return { works: isWorking };
  };
  switch (request.ask) {
    case "say":
      trial.message = request.message.slice(0, MAX_MESSAGE_LENGTH);
      return {};
    case "wait":
      trial.message = request.message.slice(0, MAX_MESSAGE_LENGTH);
      trial.postponedAt = clock.monotonic();
      return {};
    case "borrow-hub":
      return await hub.lend();
    case "return-hub":
      hub.takeBack();
      return request.reached ? {} : await works(() => hub.connected);
    case "check-sources": {
      const before = puller.sourceStatus().lastSuccessAt;
      puller.pullNow();
      return await works(() => puller.sourceStatus().lastSuccessAt !== before);
    }
  }
}

async function becomesTrue(check: () => boolean, clock: Clock): Promise<boolean> {
  const end = clock.monotonic() + CHECK_MS;
  while (!check()) {
    if (clock.monotonic() >= end) return false;
    await sleep(clock, POLL_MS);
  }
  return true;
}
