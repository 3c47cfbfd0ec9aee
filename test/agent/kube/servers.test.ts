import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { RestKube } from "../../../agent/kube/rest.ts";
import { Transport } from "../../../agent/kube/rest-transport.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { PATIENCE_MS } from "../../support/wait.ts";

async function server() {
  const { key, cert } = selfSigned(["127.0.0.1"], Date.now());
  const requests: string[] = [];
  const https = createServer({ key, cert }, ({ url, headers }, response) => {
    requests.push(`${url} ${headers.authorization}`);
    response.end('{"node":{"nodeName":"a"}}');
  });
  await once(https.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void https.close());
  return { cert, requests, port: (https.address() as AddressInfo).port };
}

test("knows when certificates end, and gives its token only to a kubelet with the same CA", async () => {
  const [own, stranger] = [await server(), await server()];
  const tls = { ca: own.cert, rejectUnauthorized: false };
  const credentials = async () => ({ headers: { authorization: "Bearer token" }, tls });
  const limits = { timeoutMs: PATIENCE_MS, maxBodyBytes: 1024 };
  const transport = new Transport({ server: new URL(`https://127.0.0.1:${own.port}`), credentials }, limits);
  const kube = new RestKube(transport);
  await transport.stream("/watch", new AbortController().signal, { open: () => {}, chunk: () => {} });
  const { validFromDate, validToDate } = new X509Certificate(own.cert);
  expect(kube.certificateEndsAt).toBe(validToDate.getTime());
  expect(await kube.kubeletStats("127.0.0.1", own.port)).toEqual({
    summary: { node: { nodeName: "a" } },
    certificate: { from: validFromDate.getTime(), until: validToDate.getTime() },
  });
  await expect(kube.kubeletStats("127.0.0.1", stranger.port)).rejects.toMatchObject({ errorClass: "unreachable" });
  expect([own.requests.at(-1), stranger.requests]).toEqual(["/stats/summary Bearer token", []]);
});
