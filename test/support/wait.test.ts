import { expect, it } from "vitest";
import { waitFor, waitUntil } from "./wait.ts";

it("waits for the first value, also for 0", async () => {
  const answers = [false, null, undefined, 0, 1];
  expect(await waitUntil(() => answers.shift())).toBe(0);
  expect(await waitFor(() => (answers.shift() === undefined ? null : Promise.reject(new Error())))).toBeNull();
});

it("fails where the wait is in vain, and says for what", async () => {
  await expect(waitUntil(() => false, "it is open", { withinMs: 0 })).rejects.toThrow("it is open");
  await expect(waitFor(() => expect("shut").toBe("open"), { withinMs: 0 })).rejects.toThrow("shut");
  await expect(waitUntil(() => Promise.reject(new Error("broken")))).rejects.toThrow("broken");
});
