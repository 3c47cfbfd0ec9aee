import { expect, it, vi } from "vitest";
import { KubeError } from "../../../agent/kube/kube.ts";
import { configMap } from "../../support/fleet.ts";
import { waitUntil } from "../../support/wait.ts";
import { labSite } from "./lab-site.ts";

const till = (greeting: string) => [configMap("till", { greeting })];

it("an assignment from before a failure is no retry, also after a restart, and a later one is", async () => {
  const site = await labSite();
  site.assign(1, till("v1"));
  await site.until("committed", () => site.state() === "committed 1.0.0");
  // This version is never healthy for long enough.
  const slow = { health: { holdFor: "2h", deadline: "1h" } };
  site.assign(2, till("v2"), slow);
  await site.until("verifying", () => site.state() === "verifying 1.1.0");
  site.assign(2, till("v2"), slow, { retry: true, run: "again-1-5" });
  await site.run();
  site.skip(3_600_000);
  await site.until("reverted", () => site.state() === "reverted 1.0.0");
  site.restart();
  await site.run();
  expect([site.state(), await site.data("till")]).toEqual(["reverted 1.0.0", { greeting: "v1" }]);

  site.assign(2, till("v2"), slow, { retry: true, run: "again-1-6" });
  await site.until("tried again", async () => site.state() === "verifying 1.1.0");
  expect(await site.data("till")).toEqual({ greeting: "v2" });
});

it("a failed deletion is no longer retried after someone else has deleted the object", async () => {
  const site = await labSite();
  site.assign(1, [...till("v1"), configMap("old")]);
  await site.until("committed", () => site.state() === "committed 1.0.0");
  const error = new KubeError("server", "internal error", { status: 500, reason: "" });
  const remove = vi.spyOn(site.kube, "remove").mockRejectedValue(error);
  site.assign(2, till("v1"), { prune: { share: "100%" } });
  await site.until("failed", () => remove.mock.calls.length > 0);
  remove.mockRestore();
  await site.remove("old");
  await waitUntil(() => !site.live().view().objects.has("v1 ConfigMap shop/old"));
  await site.until("committed", () => site.state() === "committed 1.1.0");
  site.skip(3_600_000);
  await site.run();
  expect(site.wakeIn()).toBeNull();
});
