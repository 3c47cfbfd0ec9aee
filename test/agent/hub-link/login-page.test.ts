import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { openTransport } from "../../../agent/hub-link/transport.ts";
import { checkHub } from "../../../shared/http/check-server.ts";
import { connectorOf } from "../../../shared/http/connect.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { recordLinkEvents } from "../../contract/bus/link-events.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { waitFor } from "../../support/wait.ts";

const { ca } = createAuthority();
const page: RequestListener = (_request, response) => response.end("<html>Please log in</html>");
const open = (url: string) => openTransport({ url, ca }, new AbortController().signal);

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("a login page without TLS is named on each way to the hub", async () => {
  const host = await listening(createServer(page));
  const message = "something answers without TLS, perhaps a login page of this network";
  await expect(open(`mqtts://${host}`)).rejects.toThrow(message);
  await expect(open(`wss://${host}/mqtt`)).rejects.toThrow(message);
  const findings = await checkHub({ url: `https://${host}`, pins: ca, path: "/roots", answer: "{" }, connectorOf({}));
  expect(findings.at(-1)).toMatchObject({ isOk: false, message });
});

test("a login page with TLS is named with the issuer of its certificate", async () => {
  const host = await listening(createSecureServer(createAuthority("Guest Wifi").issue(["127.0.0.1"]), page));
  await expect(open(`wss://${host}/mqtt`)).rejects.toThrow(/not trusted.*Guest Wifi/);
});

test("a proxy whose hub is down gets no MQTT without a WebSocket, and its status stays the reason", async () => {
  const { cert, key } = createAuthority().issue(["127.0.0.1"]);
  const host = await listening(
    createSecureServer({ cert, key }, (_request, response) => response.writeHead(502).end()),
  );
  const heard = recordLinkEvents();
  const site = { fleet: "harbour", site: "pos-1", will: new Uint8Array(), keepaliveSeconds: 60 };
  const timing = { clock: systemClock, random: () => 0, backoff: { firstSpreadMs: 0, baseMs: 1, maxMs: 1 } };
  const link = mqttLink({ ...site, ...timing, url: `mqtts://${host}`, ca: cert }, heard);
  onTestFinished(() => link.close());
  await waitFor(() => expect(heard.ends().length).toBeGreaterThan(3));
  for (const reason of heard.ends()) expect(reason).toContain("with status 502");
});
