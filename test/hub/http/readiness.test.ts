import { expect, onTestFinished, test } from "vitest";
import { waitUntil } from "../../support/wait.ts";
import { rollingHub } from "./hub.ts";
import { startApi } from "./start-api.ts";

test("a request that arrives during the start waits for the true answer", async () => {
  const hub = rollingHub();
  const { runs } = hub.read();
  hub.show({ runs: [] });
  const start = Promise.withResolvers<boolean>();
  let isAsked = false;
  const knowsRuns = (): Promise<boolean> => {
    isAsked = true;
    return start.promise;
  };
  const api = await startApi(hub, { knowsRuns });
  onTestFinished(() => api.stop());
  const answer = fetch(`${api.url}/api/v1/rollouts`);
  await waitUntil(() => isAsked);
  hub.show({ runs });
  start.resolve(true);
  expect(await (await answer).json()).toMatchObject({ runs: [{ id: "pos-2" }] });
});

test("a hub that could not evaluate its runs lives, but is not ready and shows no fleet", async () => {
  const api = await startApi(rollingHub(), { knowsRuns: async () => false });
  onTestFinished(() => api.stop());
  const paths = ["/livez", "/readyz", "/api/v1/rollouts", "/api/v1/status"];
  const statuses = await Promise.all(paths.map(async (path) => (await fetch(api.url + path)).status));
  expect(statuses).toEqual([200, 503, 503, 503]);
});
