import { expect, test } from "vitest";
import type { HubClient } from "../../cli/hub-client.ts";
import { querySites } from "../../cli/inspect/site-query.ts";

test("a fleet of several pages is listed completely", async () => {
  const ids = Array.from({ length: 2_500 }, (_, index) => `s-${1000 + index}`);
  const get = async (_schema: unknown, _path: string, { cursor = "", limit }: { cursor?: string; limit: string }) => {
    const page = ids.filter((id) => id > cursor).slice(0, Number(limit));
    const sites = page.map((id) => ({ id, state: "healthy", findings: [] }));
    return { sites, next: page.at(-1) === ids.at(-1) ? null : page.at(-1) };
  };
  expect((await querySites({ get } as unknown as HubClient, {})).map(({ id }) => id)).toEqual(ids);
});
