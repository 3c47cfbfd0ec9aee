import * as z from "zod/mini";
import type { Clock } from "../../shared/ports.ts";
import { sleep } from "../../shared/process/sleep.ts";
import type { TrialState } from "../reconcile/trial-state.ts";
import type { Puller } from "../sources/puller.ts";
import type { HubAccess } from "./hub-access.ts";

/**
 * What a newer agent on trial asks the one that acts, at the socket in their data folder. Both may
 * be of different releases, so unknown keys are ignored.
 */
const trialRequest = z.discriminatedUnion("ask", [
  /** Shows in the health of the new Deployment. */
  z.object({ ask: z.literal("say"), message: z.string() }),
  z.object({ ask: z.literal("borrow-hub") }),
  z.object({ ask: z.literal("return-hub"), reached: z.boolean() }),
  /** The newer agent reaches none of its sources. */
  z.object({ ask: z.literal("check-sources") }),
  /** A person must do something first. */
  z.object({ ask: z.literal("wait"), message: z.string() }),
]);
export type TrialRequest = z.infer<typeof trialRequest>;

/** `boot`: the boot nonce to use. `works`: whether the acting agent itself gets through. */
export interface TrialAnswer {
  boot?: string;
  /** Of the last password with this nonce. */
  number?: number;
  works?: boolean;
}

/** How long the acting agent tries what the newer one could not do. */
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
 * Answers a newer agent. What neither of them can do says nothing about the new version, so its
 * deadline starts again.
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
