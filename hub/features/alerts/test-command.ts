import type { Command } from "commander";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { AlertsConfig } from "./config.ts";
import { type Notification, oneLine } from "./notification.ts";
import { receiversOf } from "./receivers.ts";

export interface TestCommandOptions {
  readConfig(file: string): { fleet: string; alerts?: AlertsConfig | undefined };
  clock: Clock;
}

/**
 * Adds `skerry-hub alerts test`, which sends a message to each receiver and prints the response.
 */
export function alertsCommand(program: Command, { readConfig, clock }: TestCommandOptions): Command {
  const alerts = program.command("alerts").description("tell people of problems");
  return alerts
    .command("test")
    .description("send a test message to each receiver, and show its answer")
    .option("--config <file>", "the configuration file (YAML)", "hub.yaml")
    .action(async ({ config: file }: { config: string }) => {
      const { fleet, alerts: config } = readConfig(file);
      if (config === undefined) {
        throw new AppError("config", "no alerts are configured", { where: file, fix: "add `alerts`" });
      }
      const failed: string[] = [];
      for (const receiver of await receiversOf(config, { clock, proxy: process.env })) {
        try {
          const answer = (await receiver.send(testNotification(fleet, config.page, clock.now()))).trim();
          process.stdout.write(`${receiver.name}: accepted${answer === "" ? "" : ` (${oneLine(answer)})`}\n`);
        } catch (error) {
          failed.push(receiver.name);
          process.stdout.write(`${receiver.name}: ${oneLine(formatError(error))}\n`);
        } finally {
          receiver.close();
        }
      }
      if (failed.length > 0) throw new AppError("unreachable", `not accepted by ${failed.join(", ")}`);
    });
}

function testNotification(fleet: string, page: string | undefined, now: number): Notification {
  return {
    id: `test-${now.toString(36)}`,
    kind: "test",
    severity: "critical",
    // Alertmanager notifies people only of open alerts. It closes this alert after five minutes.
    state: "open",
    fleet,
    title: "This is a test of the alerts",
    lines: ["Somebody ran `skerry-hub alerts test`. Nothing is wrong."],
    since: formatTimestamp(now),
    endedAt: null,
    subjects: [],
    total: 0,
    page: page ?? null,
    link: page ?? null,
  };
}
