import { writeFile } from "node:fs/promises";
import { Command } from "commander";
import { AppError } from "../../shared/errors.ts";
import { planPhases } from "../apply/plan-phases.ts";
import type { Reading } from "../apply/reading.ts";
import { Checkout } from "../checkout/checkout.ts";
import { openSigningContext } from "../checkout/signing-context.ts";
import { type CliContext } from "../context.ts";
import { gitText, gitTextOrNull } from "../git/run-git.ts";
import { type HubOptions } from "../hub-client.ts";
import { ifAllSucceed } from "../plan/documents/plan-documents.ts";
import { type Notice, type Step, touches } from "../plan/plan.ts";
import { planLines, planMarkdown } from "../plan/plan-text.ts";
import { withHub, withHubAddress } from "./options.ts";

interface PlanOptions extends HubOptions {
  base?: string;
  markdown?: string;
  exitCode?: true;
}

const DIFFERS = 3;

export function planCommand(context: CliContext): Command {
  const command = new Command("plan")
    .description("show what `skerry apply` would do with the files of this checkout; needs no key")
    .option("--base <commit>", "judge a pull request into this branch, such as origin/main; only its errors count")
    .option("--markdown <file>", "also write the plan to this file, as a comment for the pull request")
    .option("--exit-code", `exit with ${DIFFERS} if the files differ from what is published`);
  return withHubAddress(command).action(async (options: PlanOptions) => {
    const signing = await openSigningContext(withHub(context, options), { dryRun: true });
    const change = await changeOf(signing.checkout, options.base);
    const [own, elsewhere] = [emptyPlan(), emptyPlan()];
    const planFor = (paths: readonly string[]) =>
      options.base === undefined || paths.length === 0 || touches(change.changed, paths) ? own : elsewhere;
    await planPhases(signing, { command: "apply", isDryRun: true }, change, (plan) => {
      for (const step of plan.steps) planFor(step.paths).steps.push(step);
      for (const notice of plan.notices) planFor(notice.paths).notices.push(notice);
      return ifAllSucceed(plan);
    });
    context.print(planLines(own, elsewhere));
    if (options.markdown !== undefined) await writeFile(context.path(options.markdown), planMarkdown(own, elsewhere));
    const has = (kind: Notice["kind"]): boolean => own.notices.some((each) => each.kind === kind);
    if (has("error")) context.setExitCode(1);
    else if (options.exitCode && (own.steps.some(isDifference) || has("waiting"))) context.setExitCode(DIFFERS);
  });
}

/** The scheduled job starts a version that has waited, if it has the keys. */
function isDifference({ isScheduled, keys = [] }: Step): boolean {
  return !isScheduled || keys.some(({ isUsual }) => !isUsual);
}

function emptyPlan(): { steps: Step[]; notices: Notice[] } {
  return { steps: [], notices: [] };
}

async function changeOf(checkout: Checkout, named?: string): Promise<Pick<Reading, "base" | "changed">> {
  const { folder } = checkout.repository;
  const other = named ?? checkout.main ?? "HEAD";
  const base = await gitTextOrNull(folder, ["merge-base", "--end-of-options", other, "HEAD"]);
  if (base === null) {
    throw new AppError("usage", `this checkout shares no commit with ${other}`, { fix: "write --base origin/main" });
  }
  const lists = await Promise.all([
    gitText(folder, ["diff", "--name-only", "--no-renames", "-z", base, "--"]),
    gitText(folder, ["ls-files", "--others", "--exclude-standard", "-z"]),
  ]);
  return { base, changed: new Set(lists.flatMap((list) => list.split("\0")).filter((file) => file !== "")) };
}
