import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

const PROGRAM = join(import.meta.dirname, "../../../dist/skerry-agent.js");

test.each([
  ["status", "exec svc/skerry-agent -- skerry-agent status --config /etc/skerry/agent.yaml"],
  ["install --print --image agent --fleet shops --site s-1", "or add --hub URL --root DIGEST ("],
])("`skerry-agent %s` says what to type instead", (typed, advice) => {
  const { status, stderr } = spawnSync(process.execPath, [PROGRAM, ...typed.split(" ")], { encoding: "utf8" });
  expect([status, stderr]).toEqual([2, expect.stringContaining(advice)]);
});
