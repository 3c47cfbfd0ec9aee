import { type RanVersion, sitePast } from "../../../shared/contract/api/site-past.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { causeName } from "../../../shared/findings/compare-sites.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { versionName } from "../../../shared/texts/labels.ts";
import { responsibleTexts, spanText } from "../../../shared/texts/past-text.ts";
import { incompleteText } from "../../../shared/texts/time-text.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import type { Cell } from "../../output/table.ts";
import { pastTime } from "../past-time.ts";

/** Prints what a site ran at a time or on a day, who had approved that, and the site's faults. */
export async function printPast(
  context: CliContext,
  hub: HubClient,
  id: string,
  at: string,
  { output }: OutputOption,
): Promise<void> {
  const { now } = context;
  const [since, until] = [pastTime("--at", at, now), pastTime("--at", at, now, "end")];
  if (since > now)
    throw new AppError("usage", `--at ${at} is in the future`, {
      fix: "see what is coming with `skerry fleet events --timeline`",
    });
  const past = await hub.get(sitePast, `/api/v1/sites/${id}/past`, {
    since: formatTimestamp(since),
    until: formatTimestamp(until),
  });
  if (past.completeSince !== undefined)
    context.printNotes("warning", [incompleteText("site's events", past.completeSince, now)]);
  if (wantsData(output)) return context.printData(past);
  if (past.versions.length === 0) context.print(`the hub knows no version that ${id} ran at that time`);
  context.printDetails([
    ...past.faults.map((fault): Cell[] => [
      "fault",
      { text: `${causeName(fault)} ${spanText(fault, now)}`, tone: "warn" },
    ]),
    ...past.versions.flatMap((version) => versionRows(version, now)),
  ]);
}

function versionRows(ran: RanVersion, now: number): Cell[][] {
  const { bundle, hasFailed, commit } = ran;
  return [
    [
      `${bundle} ${versionName(ran)}`,
      `${spanText(ran, now)}${hasFailed ? ", and it failed" : ""}${commit ? `: ${commit.subject}` : ""}`,
    ],
    ["", responsibleTexts(ran, now).join("; ")],
  ];
}
