import { expect, test } from "vitest";
import type { CommitStage } from "../../../shared/contract/api/commits.ts";
import { commitSentence } from "../../../shared/texts/commit-text.ts";

const STAGE = { bundle: "pos", of: 3, end: null };

test.each<[string, CommitStage]>([
  ["has never had it", { ...STAGE, rollout: "pos", state: "absent", sites: 0 }],
  ["has it under way", { ...STAGE, rollout: "pos", state: "rolling", sites: 0 }],
])("a reverted merge says so first, and promises nothing for a rollout that %s", (_, other) => {
  const stages = [other, { ...STAGE, rollout: "staging", state: "stopped", sites: 1 }];
  expect(commitSentence({ id: "7d2e", subject: "New prices", author: "Ada", stages }, 0)).toBe(
    "It was reverted or aborted in staging. It runs at 1 of 6 sites.",
  );
});
