import { expect, test } from "vitest";
import { reportForHub } from "../../../agent/hub-link/for-hub.ts";
import { reportOf } from "../../hub/rollout/samples.ts";

const STOPPED = { object: "apps/v1 Deployment shop/db", replicas: 0, wanted: 1 };

test("no wave can pass on the first report of a connection while a version's Pods have not run", () => {
  const sent = (hub: string | null, untested?: true) =>
    reportForHub(reportOf({ scaled: [{ ...STOPPED, ...(untested && { untested }) }] }, undefined), hub).items[0];
  expect(sent(null, true)?.state).toBe("verifying");
  expect(sent(null)?.state).toBe("committed");
  expect(sent("0.8.0", true)).toMatchObject({ state: "committed", scaled: [{ untested: true }] });
  expect(sent("0.7.0", true)?.state).toBe("committed");
  expect(sent("0.7.0", true)).not.toHaveProperty("scaled");
});
