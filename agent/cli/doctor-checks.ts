import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { describeProblem } from "../../shared/contract/messages/report.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { bad, type Finding, ok } from "../../shared/finding.ts";
import { readCredentials } from "../../shared/http/credential-files.ts";
import type { AgentConfig } from "../config.ts";
import { SECRET } from "../identity/backup-secret.ts";
import { readJoinFile } from "../join/read-config.ts";
import { connect } from "../kube/connect.ts";
import { delegationsFor } from "../rights/delegations-for.ts";
import { GRANT_COMMAND, missingRights } from "../rights/missing-rights.ts";
import { rbacFor } from "../rights/rbac-rules.ts";
import type { SourceStatus } from "../sources/source-health.ts";
import type { Status } from "../status/status.ts";
import { sourceText } from "../status/text.ts";

export async function checkApiServer({ kube }: Pick<AgentConfig, "kube">): Promise<Finding> {
  try {
    const client = await connect(kube);
    try {
      await client.get(SECRET);
    } finally {
      client.close();
    }
    return ok("API server", "answers, and gives the agent its own Secret");
  } catch (error) {
    const fix = "start k3s; if access is forbidden, run `skerry-agent install` again";
    return bad("API server", formatError(error), error instanceof AppError ? (error.fix ?? fix) : fix);
  }
}

/** Checks that the agent has the permissions that the site's bundles need under this root. */
export async function checkRights(
  { kube }: Pick<AgentConfig, "kube">,
  root: RootDocument,
  bundles: readonly string[],
): Promise<Finding> {
  const fix = `run \`${GRANT_COMMAND}\``;
  try {
    const client = await connect(kube);
    try {
      const { objects } = rbacFor(delegationsFor(root, bundles), []);
      const missing = await missingRights(objects, client);
      if (missing.length === 0) return ok("rights", "all that the root asks for");
      return bad("rights", `${missing.length} are missing, such as ${missing[0]}`, fix);
    } finally {
      client.close();
    }
  } catch (error) {
    return bad("rights", formatError(error), fix);
  }
}

/** Checks the credential files and the join file that the configuration names. */
export function checkCredentials({ sources, join }: Pick<AgentConfig, "sources" | "join">): Finding {
  try {
    for (const source of sources) readCredentials(source);
    if (typeof join !== "string") return ok("credentials", "all files can be read");
    const { until, batch } = readJoinFile(join);
    if (Date.parse(until) > Date.now()) return ok("credentials", `join file of batch ${batch}, until ${until}`);
    return bad("credentials", `the join file ended at ${until}`, "ask the operator for a new one, or set the clock");
  } catch (error) {
    return bad("credentials", formatError(error), "correct this file");
  }
}

/** Returns true if the agent has finished a poll after `since` (ms), or will not start one. */
export function hasPolled({ sources }: Status, since: number): boolean {
  const isDone = (source: SourceStatus) => wasAsked(source, since) || source.state === "set-aside";
  return sources.every(isDone) || sources.some((source) => source.state === "well" && wasAsked(source, since));
}

function wasAsked({ askedAt }: SourceStatus, since: number): boolean {
  // Timestamps are cut to whole seconds, so the comparison allows one more second.
  return askedAt != null && Date.parse(askedAt) + 1_000 > since;
}

/**
 * A source is reported as ok only if it has just answered. A poll ends at the first source that has
 * everything, so later sources may not have been asked.
 */
function checkSources(status: Status, since: number): Finding[] {
  const fix = "check address, network and credentials";
  return status.sources.flatMap((source) => {
    if (source.state !== "well")
      return bad("source", sourceText(source), source.state === "set-aside" ? "repair its content" : fix);
    if (wasAsked(source, since)) return ok("source", source.address);
    return hasPolled(status, since) ? [] : bad("source", `${source.address}: no answer yet`, fix);
  });
}

function checkSettings({ networkSettings, site }: Status): Finding[] {
  if (networkSettings === undefined) return [];
  const { state, text } = networkSettings;
  if (state === "in-use") return [ok("settings", `the signed network settings are in use: ${text}`)];
  const fix = `ask the operator to run \`skerry network set ${site}\` with working settings, or \`skerry network reset ${site}\``;
  return [bad("settings", `the signed network settings are given up for now, because ${text}`, fix)];
}

/**
 * Checks what the running agent reports. `since` is the time, in ms, when it was asked to poll its
 * sources.
 */
export function checkStatus(status: Status, since: number): Finding[] {
  const { hub, root, record, joining, problem } = status;
  if (joining !== undefined) {
    const { message, fix } = joining;
    return [fix === null ? ok("site", message) : bad("site", message, fix)];
  }
  const fixes = { storage: "free some space, or check the disk", cycle: "see the log of the agent" };
  return [
    ...(problem === undefined ? [] : [bad("agent", describeProblem(problem), fixes[problem.kind])]),
    root === null
      ? bad("root", "no root with the pinned digest yet", "compare `root.digest` with `skerry root show`")
      : ok("root", `root ${root} follows from the pinned one`),
    record === null
      ? bad("site", "no site record names the keys of this machine", "sign one with the keys in the agent's log")
      : ok("site", `site record ${record}`),
    ...checkSettings(status),
    ...checkSources(status, since),
    ...(hub === null || hub.connected
      ? []
      : [bad("connection", `not connected to ${hub.url}: ${hub.problem ?? "no answer yet"}`, "see the hub above")]),
  ];
}
