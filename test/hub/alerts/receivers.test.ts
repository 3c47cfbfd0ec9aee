import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import type { AlertsConfig } from "../../../hub/features/alerts/config.ts";
import type { Notification } from "../../../hub/features/alerts/notification.ts";
import { greetingName } from "../../../hub/features/alerts/receivers/email.ts";
import { receiversOf } from "../../../hub/features/alerts/receivers.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { startMailServer } from "./mail-server.ts";
import { type RecordingServer, recordingServer } from "./recording-server.ts";

const HOSTILE = "<!channel> *bold* [a](https://evil.example) <b>&amp;\r\nBcc: x@evil.example";

const NOTE: Notification = {
  id: "offline-1",
  kind: "offline",
  severity: "warning",
  state: "open",
  fleet: "shops",
  title: `2 sites are offline ${HOSTILE}`,
  lines: [`s-1: ${HOSTILE}`, "s-1, s-2"],
  since: "2026-11-02T08:00:00Z",
  endedAt: null,
  subjects: ["s-1", "s-2"],
  total: 2,
  page: "https://hub.example.com",
  link: "https://hub.example.com",
};

let dir: string;
let server: RecordingServer;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), "skerry-alerts-"));
  server = await recordingServer();
});
afterEach(() => {
  server.close();
  rmSync(dir, { recursive: true, force: true });
});

function file(name: string, text: string): string {
  writeFileSync(join(dir, name), `${text}\n`);
  return join(dir, name);
}

async function send(config: Partial<AlertsConfig>, notification = NOTE): Promise<string> {
  const times = { offline: "1h", stuck: "2h", backup: "7d", certificate: "14d" };
  const [receiver] = await receiversOf({ ...times, ...config }, { clock: systemClock, proxy: {} });
  if (receiver === undefined) throw new Error("no receiver");
  try {
    return await receiver.send(notification);
  } finally {
    receiver.close();
  }
}

test("Slack gets plain text, in which no mention and no link works", async () => {
  server.answer = { status: 200, body: "ok" };
  expect(await send({ slack: { urlFile: file("slack", `${server.url}/services/T0/B0/secret`) } })).toBe("ok");
  const [request] = server.requests;
  expect(request?.path).toBe("POST /services/T0/B0/secret");
  const message = JSON.parse(request?.body ?? "") as {
    text: string;
    blocks: { type: string; text: { type: string; text: string } }[];
  };
  expect(message.text).toContain("shops: 2 sites are offline &lt;!channel&gt;");
  const [header, ...sections] = message.blocks;
  expect(header?.text.text.length).toBeLessThanOrEqual(150);
  for (const { text } of message.blocks.slice(0, -1)) expect(text.type).toBe("plain_text");
  expect(sections.at(-1)?.text).toEqual({ type: "mrkdwn", text: "<https://hub.example.com|Open the hub>" });
  expect(request?.body).not.toContain("<!channel>");
});

test("Teams gets an adaptive card, whose text runs are not Markdown", async () => {
  // Workflows accepts with 202 and no body, and may leave out its length.
  server.answer = { status: 202, body: "", headers: { connection: "close" } };
  expect(
    await send({
      teams: { urlFile: file("teams", `${server.url}/workflows/1/triggers/manual/paths/invoke?sig=secret`) },
    }),
  ).toBe("");
  const message = JSON.parse(server.requests[0]?.body ?? "") as {
    type: string;
    attachments: {
      contentType: string;
      content: { type: string; body: { type: string; inlines: { text: string }[] }[] };
    }[];
  };
  const [attachment] = message.attachments;
  expect([message.type, attachment?.contentType]).toEqual(["message", "application/vnd.microsoft.card.adaptive"]);
  expect(attachment?.content.body.map(({ type }) => type)).toEqual(["RichTextBlock", "RichTextBlock", "RichTextBlock"]);
  expect(attachment?.content.body[1]?.inlines[0]?.text).toBe(`s-1: ${HOSTILE}`);
  expect(server.requests[0]?.body.length).toBeLessThan(28 * 1024);
});

test("Alertmanager gets labels that never change, and an end that repeats move on", async () => {
  const alertmanager = { url: `${server.url}/am`, tokenFile: file("token", "t0ken") };
  await send({ alertmanager });
  await send({ alertmanager }, { ...NOTE, state: "ended", title: "over", endedAt: "2026-11-02T09:00:00Z" });
  expect(server.requests.map(({ path }) => path)).toEqual(["POST /am/api/v2/alerts", "POST /am/api/v2/alerts"]);
  expect(server.requests[0]?.headers.authorization).toBe("Bearer t0ken");
  const [open, ended] = server.requests.map(({ body }) => (JSON.parse(body) as Record<string, unknown>[])[0]);
  expect(open?.["labels"]).toEqual({
    alertname: "SkerryOffline",
    fleet: "shops",
    alert: "offline-1",
    severity: "warning",
  });
  expect(ended?.["labels"]).toEqual(open?.["labels"]);
  expect(Date.parse(String(open?.["endsAt"]))).toBeGreaterThan(Date.now() + 200_000);
  expect(ended?.["endsAt"]).toBe("2026-11-02T09:00:00Z");
});

test("a webhook is signed as GitHub signs its own", async () => {
  await send({ webhook: { url: `${server.url}/hook`, secretFile: file("secret", "a-long-random-word") } });
  const [request] = server.requests;
  const body = request?.body ?? "";
  const signature = createHmac("sha256", "a-long-random-word").update(body).digest("hex");
  expect(request?.headers["x-hub-signature-256"]).toBe(`sha256=${signature}`);
  expect(JSON.parse(body)).toEqual(NOTE);
});

test.each([
  [404, "no_service", {}, 0],
  [403, "action_prohibited", {}, 0],
  [429, "rate_limited", { "retry-after": "30" }, 30_000],
  [302, "", { location: "https://elsewhere.example" }, 0],
])(
  "the answer %i %s is an error with its text and its wait, and without the secret address",
  async (status, body, headers, ms) => {
    server.answer = { status, body, headers };
    const error = await send({ slack: { urlFile: file("slack", `${server.url}/services/secret`) } }).catch(
      (caught: unknown) => caught,
    );
    expect(error).toMatchObject({ code: "unreachable", status, retryAfterMs: ms });
    expect(String(error)).toContain(body);
    expect(JSON.stringify(error) + String(error)).not.toContain("services/secret");
  },
);

test("a mail has its text as text, one subject line, and the same id when it is sent again", async () => {
  const mail = await startMailServer();
  try {
    const email = { server: mail.url, from: "skerry@example.com", to: ["ops@example.com", "ada@example.com"] };
    expect(await send({ email })).toContain("250");
    await send({ email });
    const [first = "", second = ""] = mail.messages;
    expect(first).toContain("To: ops@example.com, ada@example.com\r\n");
    const [headers = ""] = first.split("\r\n\r\n");
    expect(headers).not.toMatch(/^Bcc:/im);
    expect(first).toMatch(/^Content-Type: text\/plain/m);
    expect(first.match(/^Message-ID: .*$/m)?.[0]).toBe(second.match(/^Message-ID: .*$/m)?.[0]);
    expect(mail.recipients).toEqual(["ops@example.com", "ada@example.com", "ops@example.com", "ada@example.com"]);
    mail.refuses = true;
    await expect(send({ email })).rejects.toThrow(/did not accept the message.*451/);
  } finally {
    mail.close();
  }
});

test("files without a secret are refused, with their name", async () => {
  const times = { offline: "1h", stuck: "2h", backup: "7d", certificate: "14d" };
  const open = (text: string) =>
    receiversOf({ ...times, slack: { urlFile: file("slack", text) } }, { clock: systemClock, proxy: {} });
  await expect(open("")).rejects.toThrow("is empty");
  await expect(open("T0/B0/secret")).rejects.toThrow("does not have the address of a webhook");
});

test("a changed token is used without a restart, and the last one while its file is missing", async () => {
  const times = { offline: "1h", stuck: "2h", backup: "7d", certificate: "14d" };
  const alertmanager = { url: server.url, tokenFile: file("token", "old") };
  const [receiver] = await receiversOf({ ...times, alertmanager }, { clock: systemClock, proxy: {} });
  rmSync(alertmanager.tokenFile);
  await receiver?.send(NOTE);
  file("token", "new");
  await receiver?.send(NOTE);
  receiver?.close();
  expect(server.requests.map(({ headers }) => headers.authorization)).toEqual(["Bearer old", "Bearer new"]);
});

test("a mail that is deferred for one recipient is sent again, to this one only", async () => {
  const mail = await startMailServer();
  onTestFinished(() => mail.close());
  const times = { offline: "1h", stuck: "2h", backup: "7d", certificate: "14d" };
  const email = { server: mail.url, from: "skerry@example.com", to: ["ops@example.com", "ada@example.com"] };
  const [receiver] = await receiversOf({ ...times, email }, { clock: systemClock, proxy: {} });
  mail.defers = "ada@example.com";
  await expect(receiver?.send(NOTE)).rejects.toThrow(/for ada@example.com.*451 greylisted/);
  mail.defers = "";
  await receiver?.send(NOTE);
  expect(mail.recipients).toEqual(email.to);
});

test.each([
  ["skerry-hub-0", "example.com"],
  ["hub-0.skerry.default.svc.cluster.local", "example.com"],
  ["hub.example.net", "hub.example.net"],
])("a hub on the machine %s greets the mail server as %s", (machine, name) => {
  expect(greetingName(machine, "Skerry <skerry@example.com>")).toBe(name);
});

test("a local relay with a certificate of its own gets the alert with TLS, unless caFile names another", async () => {
  const own = selfSigned(["relay"], Date.now());
  const mail = await startMailServer(own);
  onTestFinished(() => mail.close());
  const email = { server: mail.url, from: "skerry@example.com", to: ["ops@example.com"] };
  await send({ email });
  await send({ email: { ...email, caFile: file("own.pem", own.cert) } });
  const other = file("other.pem", selfSigned(["other"], Date.now()).cert);
  await expect(send({ email: { ...email, caFile: other } })).rejects.toThrow(/certificate/);
  expect([mail.messages.length, mail.encrypted]).toEqual([2, 2]);
});

test("a server that is not known to be local must prove its name", async () => {
  const mail = await startMailServer(selfSigned(["relay"], Date.now()));
  onTestFinished(() => mail.close());
  // This is a short form of the loopback address, which the hub takes for a public name.
  const email = { server: mail.url.replace("127.0.0.1", "127.1"), from: "skerry@example.com", to: ["ops@example.com"] };
  await expect(send({ email })).rejects.toThrow(/certificate/);
  expect(mail.messages).toEqual([]);
});
