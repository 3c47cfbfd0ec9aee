import { strict as assert } from "node:assert";
import type { Locator } from "playwright-core";
import { waitFor } from "../support/wait.ts";
import type { Stage } from "./stage.ts";

/** A check of the page. It throws if it fails. */
export interface Check {
  what: string;
  run(stage: Stage): Promise<void>;
}

/** Console messages of the browser for an HTTP error. */
export const REFUSED = /status of 4\d\d/;

/** Waits, because the page renders changes with a delay. */
export async function counts(what: Locator, expected: number): Promise<void> {
  await waitFor(async () => assert.deepEqual({ [String(what)]: await what.count() }, { [String(what)]: expected }));
}
