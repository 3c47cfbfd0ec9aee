import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { chartYaml } from "./chart-fleet.ts";

/** Serves the chart `till` on 127.0.0.1, as an HTTP repository and as an OCI registry. */
export interface ChartServer {
  repositories: { http: string; oci: string };
  /** Packs a chart with helm, and returns the digest of its archive. */
  publish(version: string, template: string): string;
  requests: string[];
  /** `user:password` that the HTTP repository requires. */
  login?: string;
}

export async function startChartServer(folder: string): Promise<ChartServer> {
  const files = new Map<string, { type?: string; bytes: Buffer }>();
  const server = createServer(({ url = "", headers }, response) => {
    charts.requests.push(url);
    const file = files.get(url.split("?")[0] ?? "");
    const isAllowed = charts.login === undefined || headers.authorization === `Basic ${btoa(charts.login)}`;
    if (!isAllowed || file === undefined) return void response.writeHead(isAllowed ? 404 : 401).end();
    const { type = "application/octet-stream", bytes } = file;
    response.writeHead(200, {
      "content-type": type,
      "content-length": bytes.length,
      "docker-content-digest": digestOf(bytes),
    });
    response.end(bytes);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const tags = new Set<string>();
  const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));
  const blob = (mediaType: string, bytes: Buffer) => {
    files.set(`/v2/charts/till/blobs/${digestOf(bytes)}`, { bytes });
    return { mediaType, digest: digestOf(bytes), size: bytes.length };
  };
  const publish = (version: string, template: string): string => {
    mkdirSync(join(folder, "till/templates"), { recursive: true });
    writeFileSync(join(folder, "till/Chart.yaml"), chartYaml("till", version));
    writeFileSync(join(folder, "till/templates/all.yaml"), template);
    execFileSync("helm", ["package", "till"], { cwd: folder });
    execFileSync("helm", ["repo", "index", "."], { cwd: folder });
    for (const name of [`till-${version}.tgz`, "index.yaml"])
      files.set(`/charts/${name}`, { bytes: readFileSync(join(folder, name)) });
    const archive = readFileSync(join(folder, `till-${version}.tgz`));
    const config = blob("application/vnd.cncf.helm.config.v1+json", json({ apiVersion: "v2", name: "till", version }));
    const layers = [blob("application/vnd.cncf.helm.chart.content.v1.tar+gzip", archive)];
    const manifest = {
      type: "application/vnd.oci.image.manifest.v1+json",
      bytes: json({ schemaVersion: 2, config, layers }),
    };
    for (const name of [version, digestOf(manifest.bytes)]) files.set(`/v2/charts/till/manifests/${name}`, manifest);
    files.set("/v2/charts/till/tags/list", {
      type: "application/json",
      bytes: json({ name: "charts/till", tags: [...tags.add(version)] }),
    });
    return digestOf(archive);
  };
  const charts: ChartServer = {
    repositories: { http: `http://${host}/charts`, oci: `oci://${host}/charts` },
    publish,
    requests: [],
  };
  return charts;
}

function digestOf(bytes: Buffer): string {
  return `sha256:${sha256Hex(bytes)}`;
}
