import { hostname as machineName } from "node:os";
import type { ConnectionOptions } from "node:tls";
import { createTransport } from "nodemailer";
import { AppError, messageOf } from "../../../../shared/errors.ts";
import { readCredentials } from "../../../../shared/http/credential-files.ts";
import { isPrivateHost } from "../../../tls/private-host.ts";
import type { AlertsConfig } from "../config.ts";
import type { Notification } from "../notification.ts";
import type { Receiver } from "./receiver.ts";

const TIMEOUT_MS = 30_000;
/** The public DNS has no names of one word, of a Kubernetes Service, or of a local zone. */
const INTERNAL_NAME = /^[\w-]+$|\.(?:svc|local|internal|home\.arpa)$/i;

/** Throws `config` if the password file or the CA file cannot be read. */
export function emailReceiver(config: NonNullable<AlertsConfig["email"]>): Receiver {
  const { server, from, to, ...access } = config;
  const { auth, ca } = readCredentials(access);
  const { protocol, hostname, port } = new URL(server);
  const host = hostname.replace(/^\[|\]$/g, "");
  const isSecure = protocol === "smtps:";
  // Unlike an address, a name can be made to lead elsewhere, so it gets no password without TLS.
  const isLocalRelay = !isSecure && (isPrivateHost(host) || (auth === undefined && INTERNAL_NAME.test(host)));
  const transport = createTransport({
    name: greetingName(machineName(), from),
    host,
    port: Number(port) || (isSecure ? 465 : 587),
    secure: isSecure,
    // Without TLS, anyone on the network path could read the password or drop the message.
    requireTLS: !isSecure && !isLocalRelay,
    opportunisticTLS: isLocalRelay,
    ...(auth !== undefined && "basic" in auth && { auth: { user: auth.basic.user, pass: auth.basic.password } }),
    tls: tlsOptions(ca, isLocalRelay),
    connectionTimeout: TIMEOUT_MS,
    greetingTimeout: TIMEOUT_MS,
    socketTimeout: TIMEOUT_MS,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  /** Lists, by message id, the recipients that the server deferred while it accepted the others. */
  const deferred = new Map<string, string[]>();
  return {
    name: "email",
    send: async (notification) => {
      const email = emailOf(notification, from);
      const { messageId } = email;
      try {
        const envelope = deferred.has(messageId) && { envelope: { from, to: deferred.get(messageId) ?? [] } };
        const {
          response,
          rejected,
          rejectedErrors = [],
        } = await transport.sendMail({ from, to: [...to], ...email, ...envelope });
        const later = rejected.filter((_, index) => !isPermanent(rejectedErrors[index])).map(String);
        if (later.length > 0) {
          deferred.set(messageId, later);
          throw new Error(`for ${later.join(", ")}: ${rejectedErrors.map(({ message }) => message).join("; ")}`);
        }
        deferred.delete(messageId);
        return rejected.length === 0 ? response : `${response}; refused for ${rejected.map(String).join(", ")}`;
      } catch (cause) {
        const text = messageOf(cause);
        if (isPermanent(cause) && deferred.delete(messageId)) return text;
        const fix = "check `alerts.email` of the hub's configuration with `skerry-hub alerts test`";
        throw new AppError("unreachable", `the mail server did not accept the message: ${text}`, {
          where: host,
          cause,
          fix,
        });
      }
    },
    close: () => transport.close(),
  };
}

/**
 * Relays such as Google's refuse a greeting without a domain (RFC 5321, section 4.1.4), and the
 * name of a Pod has none.
 */
export function greetingName(machine: string, from: string): string {
  return machine.includes(".") && !INTERNAL_NAME.test(machine) ? machine : domainOf(from);
}

/**
 * A local relay may be used without TLS, and usually has a certificate that it has made itself. To
 * refuse that certificate would lose the alert, and protect nothing (RFC 7435).
 */
function tlsOptions(ca: string | undefined, isLocalRelay: boolean): ConnectionOptions {
  if (ca === undefined) return { rejectUnauthorized: !isLocalRelay };
  return isLocalRelay ? { ca, checkServerIdentity: () => undefined } : { ca };
}

function domainOf(address: string): string {
  return /@([\w.-]+)/.exec(address)?.[1] ?? "skerry";
}

/** A client tries again after a 4xx reply, but not after a 5xx reply (RFC 5321, section 4.2.1). */
function isPermanent(error: unknown): boolean {
  return error instanceof Error && "responseCode" in error && Number(error.responseCode) >= 500;
}

/**
 * Returns a plain-text email. A repeated message has the same id, so mail programs show it once.
 */
export function emailOf(
  { id, state, fleet, title, lines, link }: Notification,
  from: string,
): { subject: string; text: string; messageId: string } {
  return {
    subject: `[${fleet}] ${title}`.replaceAll(/\s+/g, " "),
    text: [title, "", ...lines, ...(link === null ? [] : ["", link]), ""].join("\n"),
    messageId: `<${id}.${state}.${fleet}@${domainOf(from)}>`,
  };
}
