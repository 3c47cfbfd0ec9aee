import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "./free-port.ts";
import { skipUnless } from "./skip-unless.ts";

export const NEEDS_PROMETHEUS = skipUnless(
  process.env["SKERRY_PROMETHEUS"] === "1",
  "set SKERRY_PROMETHEUS=1 where Prometheus is installed",
);

const ROOT = join(import.meta.dirname, "../..");

/** Debian's Prometheus, which scrapes `target` once a second. */
export async function startPrometheus(target: string) {
  const dir = mkdtempSync(join(tmpdir(), "skerry-prometheus-"));
  const port = await freePort();
  const scrape = `{ job_name: skerry-hub, scrape_interval: 1s, static_configs: [{ targets: ["${target}"] }] }`;
  writeFileSync(join(dir, "prometheus.yml"), `scrape_configs: [${scrape}]\nrule_files: [${ROOT}/deploy/alerts.yaml]\n`);
  const options = [`--config.file=${dir}/prometheus.yml`, `--storage.tsdb.path=${dir}/data`];
  const program = spawn("prometheus", [...options, `--web.listen-address=127.0.0.1:${port}`], { stdio: "ignore" });
  const ended = new Promise<void>((resolve) => program.once("exit", () => resolve()));
  return {
    port,
    /** Throws where Prometheus refuses the query. */
    query: async (expression: string) => {
      const url = `http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(expression)}`;
      const answer = (await (await fetch(url)).json()) as {
        status: string;
        error?: string;
        data: { result: { value: [number, string] }[] };
      };
      if (answer.status !== "success") throw new Error(`${expression}: ${answer.error}`);
      return answer.data.result;
    },
    stop: async () => {
      program.kill();
      await ended;
      rmSync(dir, { recursive: true, force: true });
    },
  };
}
