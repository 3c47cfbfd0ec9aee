import * as z from "zod/mini";
import { FLEET_ROWS, SITE_ROWS } from "../../shared/findings/causes.ts";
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
  return markdown([
    `# ${title}`,
    intro,
    "## Findings of a site",
    table(
      ["Cause", "Meaning", "Severity", "State", "Alert", "`condition` and `cause` in JSON"],
      ofSites.map(([cause, { label, severity, state = "", alert, released = [] }]) => [
        `\`${cause}\``,
        meanings[cause] ?? label,
        severity,
        state,
        alertOf(cause, alert),
        released.map((code) => `\`${code}\``).join(", "),
      ]),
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
