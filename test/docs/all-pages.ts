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

function indexPage(): string {
  const { title, intro, rules, types } = indexTextsOf();
  const titles = PAGES.map((page) => ({ name: page.name, of: textsOf(page).title }));
  const links = [
    ...titles,
    { name: "build-rules", of: "Rules for builds" },
    { name: "chart-rules", of: "Rules for Helm charts" },
    { name: "health-rules", of: "Rules for health" },
    { name: "update-rules", of: "Rules for updates" },
    { name: "secret-rules", of: "Rules for secrets" },
    { name: "policy-rules", of: "Rules for policies and signed images" },
    { name: "mirror-rules", of: "Rules for Git branches and mirrors" },
    { name: "import-rules", of: "Rules for imports and takeovers" },
    { name: "rollout-rules", of: "The rules of rollouts" },
    { name: "crash-rules", of: "Rules for crashes" },
    { name: "hub-rules", of: "The rules of the hub" },
    { name: "agent-rules", of: "The rules of the agent" },
    { name: "site-rules", of: "Rules for joining, holds, nodes and images" },
    { name: "drift-rules", of: "Rules for drift" },
    { name: "network-rules", of: "Rules for a site's network" },
    { name: "remote-sites", of: "Rules for USB drives and for a site's owner" },
    { name: "trust-rules", of: "The rules of trust" },
    { name: "login-rules", of: "The rules of logins and roles" },
    { name: "brokers", of: "MQTT brokers" },
    { name: "scale", of: "Large fleets" },
    { name: "release-rules", of: "The rules of releases" },
    { name: "plan-rules", of: "The rules of plan and apply" },
    { name: "operation-rules", of: "The rules of daily operation" },
    { name: "monitoring-rules", of: "Metrics, alerts and health" },
    { name: "site-messages", of: "Messages about a site" },
    { name: "findings", of: findingTextsOf().title },
    { name: "reasons", of: REASONS_TITLE },
    { name: "releases", of: RELEASES_TITLE },
    { name: "errors", of: errorTextsOf().title },
    { name: "commands", of: COMMANDS_TITLE },
    { name: "api", of: apiTextsOf().title },
  ].map(({ name, of }) => `- [${of}](${name}.md)`);
  const typeRows = TYPES.map(({ name }) => {
    const { meaning = "", examples = [] } = types[name] ?? {};
    return [name, meaning, examples.map(code).join(", ")];
  });
  return markdown([
    `# ${title}`,
    intro,
    links.join("\n"),
    "## All files",
    rules,
    "## Types",
    table(["Type", "Meaning", "Examples"], typeRows),
  ]);
}
