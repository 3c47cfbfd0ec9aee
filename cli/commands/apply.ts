import { Command } from "commander";
import { type Rollout } from "../../shared/documents/rollout.ts";
import { AppError } from "../../shared/errors.ts";
import { plainText } from "../../shared/plain-text.ts";
import { compareFleet } from "../apply/compare-fleet.ts";
import { attempt, type NeededKey, type Notice, type Receiver, type Step } from "../apply/comparison.ts";
import { readRolloutFiles } from "../apply/fleet-files.ts";
import { stepLines } from "../apply/plan-text.ts";
import { Checkout } from "../checkout/checkout.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../checkout/signing-context.ts";
import { type CliContext } from "../context.ts";
import { allVersions, readHistory } from "../git/bundle-history.ts";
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
    if (!(await watchRollouts(signing, await publishedRollouts(signing, notice), options)) || !seen.has("waiting"))
      return;
    context.print("the runs have completed, but a part of main waits for a person");
    context.setExitCode(NOT_YET);
  });
}

/** The hub would wait for ever for a version that lacks its key. */
async function publishedRollouts(
  signing: SigningContext,
  notice: Receiver["notice"],
): Promise<(Rollout & { name: string })[]> {
  const published: (Rollout & { name: string })[] = [];
  for (const { name, spec } of await readRolloutFiles({ signing, notice })) {
    const versions = allVersions(await readHistory(signing.checkout.repository, spec.bundle));
    if (versions.some(({ version }) => version === spec.version)) published.push({ name, ...spec });
  }
  return published;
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
  const lacking: NeededKey[] = [];
  for (const key of step.keys ?? []) if (!(await key.isHeld())) lacking.push(key);
  if (lacking.length > 0) {
    const advice = lacking.some(({ isShared }) => isShared)
      ? "their holders sign in turn, with `skerry release`, `skerry site sign` or `skerry rollout sign`"
      : "a key holder runs `skerry apply`";
    notice(
      "waiting",
      step.paths,
      `${step.title}, which needs ${lacking.map(({ name }) => name).join(" and ")}; ${advice}`,
    );
    return false;
  }
  context.print(stepLines(step));
  const hasFailed = (await attempt({ notice }, step.paths, () => step.take?.())) === null;
  if (hasFailed) await checkout.discard(FLEET_PATHS);
  return !hasFailed;
}
