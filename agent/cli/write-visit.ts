import { existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { validate } from "../../shared/contract/documents/validate.ts";
import { DRIVE_PATHS, driveAssignmentPath, type Visit, visit } from "../../shared/contract/messages/drive.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import { adoptInPod, NO_ANSWER, type Outcome } from "../features/adopt/send-to-pod.ts";
import { requestVisit } from "../status/client.ts";
import { hasFailed } from "../status/status.ts";
import { resultText } from "../status/text.ts";

/** The agent either has a data folder on this machine, or runs in a Pod of this cluster. */
export type AgentPlace = { dataDir: string } | { kubeconfig: string };

const POLL_MS = 500;
/** No agent answers while a new agent takes over from the old one. */
const SILENCE_MS = 120_000;

/**
 * Waits until the updates of the site have ended, prints the result, and writes the site's report
 * or the machine's join request. Returns the exit code.
 */
export async function writeVisit(
  place: AgentPlace,
  to: { file: string } | { drive: string; isRefused?: boolean },
): Promise<number> {
  const isPiped = "file" in to && to.file === "-";
  if (!isPiped) process.stderr.write("waiting until the site has finished its updates\n");
  const { code, output, errors } = await ("dataDir" in place ? askAgent(place.dataDir) : askPod(place.kubeconfig));
  (isPiped || output === "" ? process.stderr : process.stdout).write(errors);
  if (isPiped) process.stdout.write(output);
  if (isPiped || output === "") return code;
  const content = validate(visit, JSON.parse(output), "the answer of the agent");
  if ("drive" in to && to.isRefused && content.kind === "Report/v1") requireOwnDrive(to.drive, content.site);
  const file = "file" in to ? to.file : join(to.drive, DRIVE_PATHS.reports, fileNameOf(content));
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeDurably(file, output);
  } catch (cause) {
    const fix = "make the drive writable and run the command again, or use `adopt --report-to FILE`";
    throw new AppError("storage", `cannot write the report: ${messageOf(cause)}`, { where: file, fix, cause });
  }
  const what = content.kind === "Report/v1" ? "The site's report" : "The machine's request to join";
  process.stdout.write(`${what} is in ${file}. Bring it to the operator, who runs \`skerry drive read\`.\n`);
  return code;
}

/** A report names the site's applications and troubles, which another customer must not get. */
function requireOwnDrive(drive: string, site: string): void {
  if (!existsSync(join(drive, DRIVE_PATHS.assignments)) || existsSync(join(drive, driveAssignmentPath(site)))) return;
  throw new AppError("not-found", "the drive is for other sites, so no report was written to it", {
    where: drive,
    fix: "use the drive of this site, or `adopt --report-to FILE`",
  });
}

function fileNameOf(content: Visit): string {
  return content.kind === "Report/v1"
    ? `${content.site}.json`
    : `join.${sha256Hex(content.request.statement).slice(0, 8)}.json`;
}

/** The output is the file for the hub. The result for people is in `errors`, as in the Pod. */
async function askAgent(dataDir: string): Promise<Outcome> {
  const firstSeen = new Map<string, number>();
  let [heardAt, isLate] = [performance.now(), false];
  while (performance.now() - heardAt < SILENCE_MS) {
    const answer = await requestVisit(dataDir, { isLate });
    if (answer !== null && "visit" in answer) {
      const { visit: content, status } = answer;
      return { code: hasFailed(status) ? 1 : 0, output: `${JSON.stringify(content)}\n`, errors: resultText(status) };
    }
    // An agent that has nothing to report even now counts as silent.
    if (answer !== null && !isLate) {
      heardAt = performance.now();
      const since = firstSeen.get(answer.waitsFor) ?? heardAt;
      firstSeen.set(answer.waitsFor, since);
      isLate = heardAt - since >= answer.atMostMs;
    }
    await setTimeout(POLL_MS);
  }
  return { code: NO_ANSWER, output: "", errors: "skerry-agent: no agent has answered, so there is no report\n" };
}

/** An upgrade of the agent ends the command in the old agent's Pod, so it is started again. */
async function askPod(kubeconfig: string): Promise<Outcome> {
  let giveUpAt: number | undefined;
  for (;;) {
    const outcome = await adoptInPod(kubeconfig, ["--report-to", "-"]);
    giveUpAt ??= performance.now() + 5 * SILENCE_MS;
    if (outcome.code !== NO_ANSWER) return outcome;
    if (performance.now() > giveUpAt) return { ...outcome, output: "" };
    await setTimeout(4 * POLL_MS);
  }
}
