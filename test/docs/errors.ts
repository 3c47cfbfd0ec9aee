import * as z from "zod/mini";
import { problemResponse } from "../../hub/http/problem-response.ts";
import { PROBLEMS } from "../../shared/contract/api/verb.ts";
import { FAILURE_CODES, REFUSAL_CODES } from "../../shared/errors.ts";
import { markdown, readTexts, table } from "./reference.ts";

const advice = z.strictObject({ cause: z.string(), cure: z.string() });

const errorTexts = z.strictObject({
  title: z.string(),
  intro: z.string(),
  refusals: z.string(),
  failures: z.string(),
  /** By code of `shared/errors.ts`. */
  codes: z.record(z.string(), z.array(advice).check(z.minLength(1))),
  api: z.string(),
  /** By code of the hub's API. */
  problems: z.record(z.string(), advice),
  exits: z.string(),
  /** By commands in Markdown, then by exit code. */
  exitCodes: z.record(z.string(), z.record(z.string(), z.string())),
});

export function errorTextsOf(): z.infer<typeof errorTexts> {
  return readTexts("errors", errorTexts);
}

export function errorsPage(): string {
  const { title, intro, refusals, failures, codes, api, problems, exits, exitCodes } = errorTextsOf();
  const codeTable = (of: readonly string[]) =>
    table(
      ["Code", "Cause", "Cure"],
      of.flatMap((code) =>
        (codes[code] ?? []).map(({ cause, cure }, index) => [index === 0 ? anchored(code) : "", cause, cure]),
      ),
    );
  const problemRows = PROBLEMS.map((code) => {
    const { cause = "", cure = "" } = problems[code] ?? {};
    return [`\`${code}\``, String(problemResponse(code, "").status), cause, cure];
  });
  const exitRows = Object.entries(exitCodes).flatMap(([command, meanings]) =>
    Object.entries(meanings).map(([code, meaning], index) => [index === 0 ? command : "", code, meaning]),
  );
  return markdown([
    `# ${title}`,
    intro,
    "## Refusals",
    refusals,
    codeTable(REFUSAL_CODES),
    "## Failures",
    failures,
    codeTable(FAILURE_CODES),
    "## Answers of the API",
    api,
    table(["Code", "Status", "Cause", "Cure"], problemRows),
    "## Exit codes",
    exits,
    table(["Command", "Code", "Meaning"], exitRows),
  ]);
}

/** So that other pages can link to `errors.md#rollback`. */
function anchored(code: string): string {
  return `<a id="${code}"></a>\`${code}\``;
}
