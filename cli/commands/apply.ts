import { Command } from "commander";
import { AppError } from "../../shared/errors.ts";
import { plainText } from "../../shared/plain-text.ts";
import { compareFleet } from "../apply/compare-fleet.ts";
import { attempt, type Notice, type Receiver, type Step } from "../apply/comparison.ts";
import { readRolloutFiles } from "../apply/fleet-files.ts";
import { stepLines } from "../apply/plan-text.ts";
import { type CliContext } from "../context.ts";
import { Checkout } from "../release/checkout.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../release/signing-context.ts";
import { STALE_DRAFTS_FILE } from "../sign/stale-drafts.ts";
import { withHub } from "./options.ts";
import { type WatchOptions, watchRollouts, withPushOptions, withWatchOptions } from "./release.ts";

/** The command reads and writes these, so it can undo a step only if they are all committed. */
const FLEET_PATHS = ["bundles", "rollouts", "sites", "sealed", "root", "head.json", "signatures", STALE_DRAFTS_FILE];
const NOT_YET = 3;

export function applyCommand(context: CliContext): Command {
  const command = new Command("apply").description(
    "sign, publish and roll out what main says, as far as your keys allow; does nothing if nothing is new",
  );
  return withWatchOptions(withPushOptions(command)).action(async (options: CommitOptions & WatchOptions) => {
    const signing: SigningContext = {
      ...(await openSigningContext(withHub(context, options), options)),
      publishes: "versions",
    };
    const { checkout } = signing;
    await requireMerged(checkout);
    const seen = new Set<Notice["kind"] | "step">();
    const notice: Receiver["notice"] = (kind, _paths, text) => {
      seen.add(kind);
      context.printError(plainText(`${kind}: ${text}`));
    };
    const step: Receiver["step"] = (each) => {
      seen.add("step");
      return takeStep(signing, each, notice);
    };
    const change = { base: checkout.repository.commit, changed: new Set<string>() };
    await checkout.replaceReview(() => compareFleet(signing, { notice, step }, change));
    if (!seen.has("step")) context.print("nothing to apply");
    if (seen.has("error")) return context.setExitCode(1);
    if (!options.watch) return;
    const rollouts = (await readRolloutFiles({ signing, notice })).map(({ name, spec }) => ({ name, ...spec }));
    // The hub would wait for ever for a version that lacks its key.
    if (seen.has("waiting")) {
      context.print("not watching, because a part of main waits for a person");
      context.setExitCode(NOT_YET);
    } else await watchRollouts(signing, rollouts, options);
  });
}

/** Nothing may reach a site before it is on `main`. */
async function requireMerged(checkout: Checkout): Promise<void> {
  const [where] = await checkout.changedFiles(FLEET_PATHS);
  if (where === undefined && checkout.repository.commit === checkout.main) return;
  throw new AppError("usage", "this checkout has changes that main of origin lacks, and only main is applied", {
    where,
    fix: "commit and push or merge them first, or put them aside; `skerry plan` shows what they would do",
  });
}

async function takeStep(
  { context, checkout }: SigningContext,
  step: Step,
  notice: Receiver["notice"],
): Promise<boolean> {
  const lacking: string[] = [];
  for (const key of step.keys ?? []) if (!(await key.isHeld())) lacking.push(key.name);
  if (lacking.length > 0) {
    notice(
      "waiting",
      step.paths,
      `${step.title}: needs ${lacking.join(" and ")}; run \`skerry apply --key FILE\` with all keys, or let several people sign with the single commands`,
    );
    return false;
  }
  context.print(stepLines(step));
  const hasFailed = (await attempt({ notice }, step.paths, () => step.take?.())) === null;
  if (hasFailed) await checkout.discard(FLEET_PATHS);
  return !hasFailed;
}
