/** The content type of Prometheus' text format. */

export const PROMETHEUS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

export type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

/** Returns a function that writes the metrics of one program. */
export function metricsOf(
  prefix: string,
): (name: string, type: "gauge" | "counter", help: string, samples: readonly Sample[]) => string {
  return (name, type, help, samples) => {
    const fullName = `${prefix}_${name}`;
    return header(fullName, type, help) + samples.map((sample) => line(fullName, sample)).join("");
  };
}

export interface Histogram {
  /** The upper limits of the buckets, in ascending order. */
  limits: readonly number[];
  /** The number of values in each bucket. The last bucket counts the values above all limits. */
  counts: readonly number[];
  sum: number;
}

export function histogramText(name: string, help: string, { limits, counts, sum }: Histogram): string {
  let total = 0;
  const buckets = counts.map((count, index) => {
    total += count;
    return line(`${name}_bucket`, [{ le: String(limits[index] ?? "+Inf") }, total]);
  });
  return `${header(name, "histogram", help)}${buckets.join("")}${name}_sum ${sum}\n${name}_count ${total}\n`;
}

function header(name: string, type: string, help: string): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
}

function line(name: string, [labels, value]: Sample): string {
  const pairs = Object.entries(labels).map(([key, text]) => `${key}="${escapeLabel(text)}"`);
  return `${name}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}\n`;
}

function escapeLabel(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
