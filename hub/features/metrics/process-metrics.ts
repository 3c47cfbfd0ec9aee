import { readdir, readFile } from "node:fs/promises";
import { performance } from "node:perf_hooks";
import { metric } from "./fleet-metrics.ts";

/**
 * Returns the metrics of the process. They have the names that Prometheus' own clients use, with
 * the hub's prefix.
 */
export async function processMetrics(): Promise<string> {
  const { user, system } = process.cpuUsage();
  const gauges: [name: string, help: string, value: number | null][] = [
    ["resident_memory_bytes", "Memory of the process.", process.memoryUsage.rss()],
    ["start_time_seconds", "Start of the process, in seconds since 1970.", performance.timeOrigin / 1000],
    ["open_fds", "Open files and connections.", await openFiles()],
    ["max_fds", "Limit on open files and connections: each site needs one.", await maxOpenFiles()],
  ];
  return [
    metric("process_cpu_seconds_total", "counter", "Processor time.", [[{}, (user + system) / 1e6]]),
    metric("event_loop_busy_seconds_total", "counter", "Time in which the main thread worked, of one core.", [
      [{}, performance.eventLoopUtilization().active / 1000],
    ]),
    ...gauges.flatMap(([name, help, value]) =>
      value === null ? [] : [metric(`process_${name}`, "gauge", help, [[{}, value]])],
    ),
  ].join("");
}

/** Returns null if the system has no `/proc`, as on macOS. */
async function openFiles(): Promise<number | null> {
  const names = await readdir("/proc/self/fd").catch(() => null);
  return names === null ? null : names.length;
}

async function maxOpenFiles(): Promise<number | null> {
  const limits = await readFile("/proc/self/limits", "utf8").catch(() => "");
  const [, soft] = /^Max open files +(\d+)/m.exec(limits) ?? [];
  return soft === undefined ? null : Number(soft);
}
