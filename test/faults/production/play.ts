import { chmodSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasPostgres } from "../../contract/store/postgres-server.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { hasHaproxy } from "../../support/haproxy.ts";
import { rabbitFolder } from "../../support/rabbitmq.ts";
import type { Counts } from "../../support/run-vitest.ts";
import { type Extra, openPlatform, type Platform } from "./platform.ts";
import type { ProductionStory } from "./stories.ts";

/** Prints one line for each story. The set-ups run side by side, because stories mostly wait. */
export async function playProduction(stories: readonly ProductionStory[]): Promise<Counts> {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  const groups = [...Map.groupBy(stories, ({ extra }) => extra).values()];
  await Promise.all(groups.map((group) => playInTurn(group, counts)));
  return counts;
}

/** The stories share a fleet, until one of them fails. */
async function playInTurn(stories: readonly ProductionStory[], counts: Counts): Promise<void> {
  const undo = new Undo();
  let platform: Platform | null = null;
  for (const [index, { story, extra, play }] of stories.entries()) {
    const report = (result: keyof Counts, details: string): void => {
      counts[result] += 1;
      process.stdout.write(`${story}: ${result}: ${details}\n`);
    };
    const missing = missingFor(extra);
    if (missing !== null) {
      report("skipped", `it needs ${missing}`);
      continue;
    }
    const dir: string = platform?.dir ?? mkdtempSync(join(tmpdir(), "skerry-production-"));
    // PostgreSQL and PgBouncer run as another user.
    chmodSync(dir, 0o755);
    try {
      platform ??= await openPlatform(dir, extra, undo);
      const startedAt = performance.now();
      await play(platform);
      report("passed", `${Math.round((performance.now() - startedAt) / 1000)} s`);
      if (index + 1 < stories.length) continue;
      await undo.all();
      rmSync(dir, { recursive: true, force: true });
    } catch (error) {
      report("failed", `${(error as Error).stack}\nThe logs are in ${dir}`);
      await undo.all();
    }
    platform = null;
  }
}

function missingFor(extra: Extra | undefined): string | null {
  if (process.getuid?.() !== 0) return "root, to mount small disks";
  if (!hasPostgres || !hasHaproxy) return "SKERRY_POSTGRES=1 and SKERRY_HAPROXY=1";
  if (extra === "pgbouncer" && !existsSync("/usr/sbin/pgbouncer")) return "Debian's package pgbouncer";
  return extra === "rabbitmq" && rabbitFolder === undefined ? "SKERRY_RABBITMQ" : null;
}
