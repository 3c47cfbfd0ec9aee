import { Hono } from "hono";
import { expect, test } from "vitest";
import type { SeenFleet } from "../../../hub/http/fleet-access.ts";
import type { ApiOptions } from "../../../hub/http/options.ts";
import { addMetricsWithoutDatabase, addProtectedMetrics } from "../../../hub/http/routes/metrics-route.ts";

test("on the port for the internet, people whose role is limited to some sites get no counts of all", async () => {
  const answerFor = async (mirror: string | null) => {
    const app = new Hono();
    app.use((context, next) => {
      context.set("seen", { mirror } as SeenFleet);
      return next();
    });
    addProtectedMetrics(app, { metrics: async () => "skerry_hub_sites 1\n" } as ApiOptions);
    const response = await app.request("/metrics");
    return [response.status, response.headers.get("content-type")];
  };
  expect(await answerFor("/mirror")).toEqual([200, "text/plain; version=0.0.4; charset=utf-8"]);
  expect(await answerFor(null)).toEqual([403, "application/problem+json"]);
});

test("without the database, only a token that read the metrics last time gets them", async () => {
  const valid = new Set(["prometheus", "revoked"]);
  const database = { name: "database", state: "ok" };
  const options = {
    metrics: async () => "",
    hub: { read: () => ({ dependencies: [database] }) },
  } as unknown as ApiOptions;
  const app = new Hono();
  addMetricsWithoutDatabase(app, options);
  app.get("/metrics", (context) => {
    if (database.state === "failed") return context.text("", 503);
    return context.text("", valid.has(context.req.header("authorization") ?? "") ? 200 : 401);
  });
  const statuses = () =>
    Promise.all(
      ["prometheus", "revoked", "unknown"].map(
        async (authorization) => (await app.request("/metrics", { headers: { authorization } })).status,
      ),
    );
  expect(await statuses()).toEqual([200, 200, 401]);
  valid.delete("revoked");
  expect(await statuses()).toEqual([200, 401, 401]);
  database.state = "failed";
  expect(await statuses()).toEqual([200, 503, 503]);
});
