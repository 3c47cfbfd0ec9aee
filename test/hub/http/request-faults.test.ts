import { expect, test } from "vitest";
import { ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const TOKEN = "a-long-random-word";

test.each([
  [{ for: "soon" }, /^the request is not valid: the field "for" must be /, false],
  [{}, /^the request is not valid: the field "for" is missing; /, true],
  [{ for: "1h", until: "noon" }, /^the request is not valid: unknown key "until"$/, true],
])("the refusal of %j is a sentence, and has advice about JSON only for programs", async (fields, detail, hasFix) => {
  const { url } = await serveApi(new ScriptedHub(), { token: TOKEN });
  const response = await fetch(`${url}/api/v1/sites/s-1/suspend`, {
    method: "POST",
    headers: { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" },
    body: JSON.stringify({ who: "ada", reason: "the printer hangs", ...fields }),
  });
  const problem = (await response.json()) as { detail: string; fix?: string };
  expect([response.status, problem.fix !== undefined]).toEqual([400, hasFix]);
  expect(problem.detail).toMatch(detail);
});
