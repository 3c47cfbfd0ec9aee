import { createHmac } from "node:crypto";
import { AppError } from "../../../../shared/errors.ts";
import { readTextFile } from "../../../../shared/files/read-text-file.ts";
import { readCredentials } from "../../../../shared/http/credential-files.ts";
import type { ProxyEnv } from "../../../../shared/http/proxy.ts";
import { authorizationHeader } from "../../../../shared/http/source-address.ts";
import type { Clock } from "../../../../shared/ports.ts";
import { JsonClient } from "../../../sending/json-client.ts";
import type { AlertsConfig } from "../config.ts";
import type { Notification } from "../notification.ts";
import { alertmanagerAlerts, REPEAT_MS } from "./alertmanager.ts";
import { slackMessage, teamsMessage } from "./chat-messages.ts";
import { openReceiver, type Receiver } from "./receiver.ts";

export interface HttpEnvironment {
  clock: Clock;
  proxy: ProxyEnv;
}

/** Throws `config` if a file that the configuration names cannot be read. */
export function httpReceivers(config: AlertsConfig, environment: HttpEnvironment): Receiver[] {
  const { webhook, slack, teams, alertmanager } = config;
  return [
    ...openReceiver(webhook, (settings) => webhookReceiver(settings, environment)),
    ...openReceiver(slack, ({ urlFile }) => chatReceiver("slack", urlFile, slackMessage, environment)),
    ...openReceiver(teams, ({ urlFile }) => chatReceiver("teams", urlFile, teamsMessage, environment)),
    ...openReceiver(alertmanager, (settings) => alertmanagerReceiver(settings, environment)),
  ];
}

/** Signs each request as GitHub signs its webhooks, with an HMAC-SHA256 of the body. */
function webhookReceiver(
  { url, secretFile, caFile }: NonNullable<AlertsConfig["webhook"]>,
  environment: HttpEnvironment,
): Receiver {
  const secret = readSecret(secretFile);
  const client = new JsonClient({ ...environment, url, ...readCredentials({ caFile }), fix: fixOf("webhook") });
  return {
    name: "webhook",
    send: (notification) => {
      const body = JSON.stringify(notification);
      const signature = createHmac("sha256", secret).update(body).digest("hex");
      return client.post(url, body, { "x-hub-signature-256": `sha256=${signature}` });
    },
    close: () => client.close(),
  };
}

/** The URL of a chat webhook works as its password, so it is read from a file and never printed. */
function chatReceiver(
  name: "slack" | "teams",
  urlFile: string,
  message: (notification: Notification) => object,
  environment: HttpEnvironment,
): Receiver {
  const url = readSecret(urlFile);
  if (!URL.canParse(url) || !/^https?:/.test(url)) {
    throw new AppError("config", "this file does not have the address of a webhook", {
      where: urlFile,
      fix: `copy the address that ${name === "slack" ? "Slack" : "Teams"} shows, as in https://...`,
    });
  }
  const client = new JsonClient({ ...environment, url, fix: fixOf(name) });
  return {
    name,
    send: (notification) => client.post(url, JSON.stringify(message(notification)), {}, new URL(url).host),
    close: () => client.close(),
  };
}

function alertmanagerReceiver(
  { url, ...access }: NonNullable<AlertsConfig["alertmanager"]>,
  environment: HttpEnvironment,
): Receiver {
  const { auth, ca } = readCredentials(access);
  const authorization = auth === undefined ? {} : { authorization: authorizationHeader(auth) };
  const client = new JsonClient({
    ...environment,
    url,
    ...authorization,
    ...(ca !== undefined && { ca }),
    fix: fixOf("alertmanager"),
  });
  const path = `${url.replace(/\/+$/, "")}/api/v2/alerts`;
  return {
    name: "alertmanager",
    repeatMs: REPEAT_MS,
    send: (notification) =>
      client.post(path, JSON.stringify(alertmanagerAlerts(notification, environment.clock.now()))),
    close: () => client.close(),
  };
}

function fixOf(name: string): string {
  return `check \`alerts.${name}\` of the hub's configuration with \`skerry-hub alerts test\``;
}

function readSecret(file: string): string {
  const secret = readTextFile(file, "this file with a secret for alerts cannot be read").trim();
  if (secret !== "") return secret;
  throw new AppError("config", "this file with a secret for alerts is empty", { where: file });
}
