import * as z from "zod/mini";
import { openApiDocument } from "../../hub/http/openapi.ts";
import { API_ROUTES } from "../../hub/http/route-table.ts";
import { apiPage, apiTextsOf } from "./api.ts";
import { COMMANDS_TITLE, commandsPage } from "./commands.ts";
import { errorsPage, errorTextsOf } from "./errors.ts";
import { findingsPage, findingTextsOf } from "./findings.ts";
import { PAGES, TYPES } from "./pages.ts";
import { REASONS_TITLE, reasonsPage } from "./reasons.ts";
import { code, markdown, pageOf, readTexts, table, textsOf } from "./reference.ts";
import { RELEASES_TITLE, releasesPage } from "./releases.ts";

const indexTexts = z.strictObject({
  title: z.string(),
  intro: z.string(),
  rules: z.string(),
  /** By name of a type in `pages.ts`. */
  types: z.record(z.string(), z.strictObject({ meaning: z.string(), examples: z.array(z.unknown()) })),
});

export function indexTextsOf(): z.infer<typeof indexTexts> {
  return readTexts("README", indexTexts);
}

/** Every page of docs/reference/, by file name. */
export function referencePages(): Map<string, string> {
  return new Map([
    ["README.md", indexPage()],
    ...PAGES.map((page): [string, string] => [`${page.name}.md`, pageOf(page)]),
    ["findings.md", findingsPage()],
    ["reasons.md", reasonsPage()],
    ["releases.md", releasesPage()],
    ["errors.md", errorsPage()],
    ["commands.md", commandsPage()],
    ["api.md", apiPage()],
    ["openapi.json", `${compactJson(openApiDocument(API_ROUTES))}\n`],
  ]);
}

/** A short value stays on one line, so that a new field is one line of a diff. */
function compactJson(value: unknown, indent = ""): string {
  const line = JSON.stringify(value);
  if (line.length <= 100 || typeof value !== "object" || value === null) return line;
  const isList = Array.isArray(value);
  const entries = Object.entries(JSON.parse(line)).map(
    ([key, each]) => `${indent} ${isList ? "" : `${JSON.stringify(key)}: `}${compactJson(each, `${indent} `)}`,
  );
  return `${isList ? "[" : "{"}\n${entries.join(",\n")}\n${indent}${isList ? "]" : "}"}`;
}

/** The subject of each page of rules, by its file name. */
const RULE_PAGES = {
  "build-rules": "Builds",
  "chart-rules": "Helm charts",
  "health-rules": "Health",
  "update-rules": "Updates",
  "secret-rules": "Secrets",
  "policy-rules": "Policies and signed images",
  "mirror-rules": "Git branches and mirrors",
  "import-rules": "Imports and takeovers",
  "rollout-rules": "Rollouts",
  "crash-rules": "Crashes",
  "hub-rules": "The hub",
  "agent-rules": "The agent",
  "site-rules": "Joining, holds, nodes and images",
  "drift-rules": "Drift",
  "network-rules": "A site's network",
  "remote-sites": "USB drives and a site's owner",
  "trust-rules": "Trust",
  "login-rules": "Logins and roles",
  brokers: "MQTT brokers",
  scale: "Large fleets",
  "release-rules": "Releases",
  "plan-rules": "Plan and apply",
  "operation-rules": "Daily operation",
  "monitoring-rules": "Metrics, alerts and health",
};

function indexPage(): string {
  const { title, intro, rules, types } = indexTextsOf();
  const lists = {
    commands: COMMANDS_TITLE,
    api: apiTextsOf().title,
    errors: errorTextsOf().title,
    findings: findingTextsOf().title,
    reasons: REASONS_TITLE,
    "site-messages": "Messages about a site",
    releases: RELEASES_TITLE,
  };
  const links = (titles: Record<string, string>) =>
    Object.entries(titles)
      .map(([name, of]) => `- [${of}](${name}.md)`)
      .join("\n");
  const typeRows = TYPES.map(({ name }) => {
    const { meaning = "", examples = [] } = types[name] ?? {};
    return [name, meaning, examples.map(code).join(", ")];
  });
  return markdown([
    `# ${title}`,
    intro,
    links(lists),
    "## Rules",
    links(RULE_PAGES),
    "## All files",
    links(Object.fromEntries(PAGES.map((page) => [page.name, textsOf(page).title]))),
    rules,
    "## Types",
    table(["Type", "Meaning", "Examples"], typeRows),
  ]);
}
