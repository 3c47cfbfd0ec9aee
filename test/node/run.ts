/** `npm run test:node [-- [--keep] [--long | --k3s] FILTER...]`: the tests on a real kubelet. */
import { join } from "node:path";
import { formatError } from "../../shared/errors.ts";
import { closeWith, runVitest } from "../support/run-vitest.ts";
import { parseSuiteArgs } from "../support/suite-args.ts";
import { programPath, whyNoNode } from "./requirements.ts";

const { values, selection } = parseSuiteArgs({
  keep: { type: "boolean" },
  long: { type: "boolean" },
  k3s: { type: "boolean" },
});
if (values.keep) process.env["SKERRY_NODE_KEEP"] = "1";
if (values.long || values.k3s) process.env["SKERRY_NODE_FOLDER"] = values.k3s ? "k3s" : "long";

const reason = whyNoNode() ?? (await programPath().then(() => null, formatError));
if (reason === null) {
  closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), selection));
} else {
  process.stdout.write(`this machine cannot start a node: ${reason}\n`);
  if (process.env["CI"] === "true") closeWith({ passed: 0, failed: 1, skipped: 0 });
  else process.stdout.write("0 passed, 0 failed, 1 skipped\n");
}
