import { expect, test } from "vitest";
import type { HubClient } from "../../cli/hub-client.ts";
import { querySites } from "../../cli/inspect/site-query.ts";
import { AppError } from "../../shared/errors.ts";

/** An older hub refuses a request with a state that it does not know. This one has no sites. */
function hubThatKnows(...known: string[]): HubClient {
  const get = async (_schema: unknown, _path: string, { state }: { state?: string }) => {
    if (state?.split(",").some((word) => !known.includes(word))) throw new AppError("usage", "state is not valid");
    return { sites: [], next: null };
  };
  return { get } as unknown as HubClient;
}

test("a hub that counts no crashes is not taken to say that no site crashes", async () => {
  const query = { states: ["crashing", "rolled-back"] };
  await expect(querySites(hubThatKnows("healthy"), query)).rejects.toThrow("too old for --state crashing");
  expect(await querySites(hubThatKnows("healthy", "crashing"), query)).toEqual([]);
});

test("a fleet of several pages is listed completely", async () => {
  const ids = Array.from({ length: 2_500 }, (_, index) => `s-${1000 + index}`);
  const get = async (_schema: unknown, _path: string, { cursor = "", limit }: { cursor?: string; limit: string }) => {
    const page = ids.filter((id) => id > cursor).slice(0, Number(limit));
    const sites = page.map((id) => ({ id, state: "healthy", findings: [] }));
    return { sites, next: page.at(-1) === ids.at(-1) ? null : page.at(-1) };
  };
  expect((await querySites({ get } as unknown as HubClient, {})).map(({ id }) => id)).toEqual(ids);
});
