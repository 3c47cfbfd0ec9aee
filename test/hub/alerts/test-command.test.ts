import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { afterEach, expect, test, vi } from "vitest";
import { alertsCommand } from "../../../hub/features/alerts/test-command.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { recordingServer } from "./recording-server.ts";

afterEach(() => vi.restoreAllMocks());

test("`alerts test` sends one message to each receiver, and shows what each answered", async () => {
  const dir = mkdtempSync(join(tmpdir(), "skerry-alerts-test-"));
  const [slack, pager] = [await recordingServer(), await recordingServer()];
  slack.answer = { status: 404, body: "no_service\u001B[2J" };
  writeFileSync(join(dir, "slack"), `${slack.url}/services/secret`);
  writeFileSync(join(dir, "secret"), "a-long-random-word");
  const alerts = {
    offline: "1h",
    stuck: "2h",
    backup: "7d",
    certificate: "14d",
    slack: { urlFile: join(dir, "slack") },
    webhook: { url: pager.url, secretFile: join(dir, "secret") },
  };
  const output: string[] = [];
  vi.spyOn(process.stdout, "write").mockImplementation((text) => output.push(String(text)) > 0);
  const program = new Command().exitOverride();
  alertsCommand(program, { readConfig: () => ({ fleet: "shops", alerts }), clock: systemClock });
  try {
    const run = program.parseAsync(["node", "skerry-hub", "alerts", "test"]);
    await expect(run).rejects.toThrow("not accepted by slack");
    expect(output[0]).toBe("webhook: accepted\n");
    expect(output[1]).toMatch(/^slack: unreachable: the server answers 404: no_service \[2J .*\n$/);
    expect(output.join("")).not.toContain("services/secret");
    expect(JSON.parse(pager.requests[0]?.body ?? "")).toMatchObject({ kind: "test", fleet: "shops" });
  } finally {
    slack.close();
    pager.close();
    rmSync(dir, { recursive: true, force: true });
  }
});
