import * as z from "zod/mini";
import { CAUSE_LABELS, labelsOf } from "../../hub/features/metrics/cause-labels.ts";
import type { Finding } from "../../shared/findings/causes.ts";
import { FLEET_ROWS, SITE_ROWS } from "../../shared/findings/causes.ts";
import { groupOf } from "../../shared/findings/state-groups.ts";
import { markdown, readTexts, table } from "./reference.ts";

const findingTexts = z.strictObject({
  title: z.string(),
  intro: z.string(),
  meanings: z.record(z.string(), z.string()),
  rules: z.string(),
});

export function findingTextsOf(): z.infer<typeof findingTexts> {
  return readTexts("findings", findingTexts);
}

export function findingsPage(): string {
  const { title, intro, meanings, rules } = findingTextsOf();
  const alertOf = (cause: string, alert: object | string = ""): string =>
    typeof alert === "object" ? cause : alert === "part" ? "the name of the dependency" : alert;
  const ofSites = [...SITE_ROWS].filter(([cause]) => !cause.startsWith("behind-"));
  const siteRows = ofSites.map(([cause, { label, severity, state = "", alert }]) => ({
    always: [`\`${cause}\``, meanings[cause] ?? label, severity, alertOf(cause, alert)],
    ofState: [state, inMetrics(cause)],
  }));
  const setsState = ({ ofState }: (typeof siteRows)[number]) => ofState.some((cell) => cell !== "");
  return markdown([
    `# ${title}`,
    intro,
    "## Findings of a site",
    table(
      ["Cause", "Meaning", "Severity", "Alert", "State", "`state` and `cause` in metrics"],
      siteRows.filter(setsState).map(({ always, ofState }) => [...always, ...ofState]),
    ),
    "These findings do not change a site's state:",
    table(
      ["Cause", "Meaning", "Severity", "Alert"],
      siteRows.filter((row) => !setsState(row)).map(({ always }) => always),
    ),
    "## Findings of rollouts and of the hub",
    table(
      ["Cause", "Meaning", "Severity", "Alert"],
      [...FLEET_ROWS].map(([cause, { label, severity, alert }]) => [
        `\`${cause}\``,
        meanings[cause] ?? label,
        severity,
        alertOf(cause, alert),
      ]),
    ),
    rules,
  ]);
}

/** Returns the labels under which the metrics `sites` and `sites_not_healthy` count the cause. */
function inMetrics(cause: string): string {
  const finding = { cause } as Finding;
  const group = groupOf(finding);
  return group === null ? "" : `\`${group}\`, \`${labelsOf([finding], CAUSE_LABELS).join()}\``;
}
