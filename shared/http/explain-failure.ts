import { AppError, formatError, messageOf, subcodeOf } from "../errors.ts";

/** Says why a request to a server failed, and what a person at the machine can do about it. */
export interface ExplainedFailure {
  message: string;
  fix: string;
}

export const NO_ROUTE = /^E(?:NETUNREACH|HOSTUNREACH|NETDOWN|ADDRNOTAVAIL|AFNOSUPPORT)$/;

/**
 * Explains the error for a server that answers a TLS handshake without TLS. Returns null for other
 * errors.
 */
export function plainAnswerError(error: unknown): AppError | null {
  if (!(error instanceof Error) || !/wrong version number|packet length too long/.test(error.message)) return null;
  return new AppError("unreachable", "something answers without TLS, perhaps a login page of this network", {
    fix: "log in there, or let the network pass this address; else correct the port",
    subcode: "no-tls",
  });
}

/** `host` is the hub's host name. `now` is the time on this machine's clock, in RFC 3339 format. */
export function explainFailure(error: unknown, host: string, now: string): ExplainedFailure {
  const code = systemCode(error);
  if (code === "ENOTFOUND") {
    const fix = "check the name; ask the network team for a DNS server that knows it, or for their proxy";
    return { message: `DNS knows no host ${host}`, fix };
  }
  if (code === "EAI_AGAIN") {
    return {
      message: `no DNS server answers for ${host}`,
      fix: "check the network cable; ask the network team for a DNS server, or for their proxy",
    };
  }
  if (NO_ROUTE.test(code)) {
    return {
      message: `there is no route to ${host}`,
      fix: "check the network cable; ask the network team for a gateway, or for their proxy",
    };
  }
  if (/^E(?:CONNREFUSED|TIMEDOUT|CONNRESET|PIPE)$/.test(code)) {
    const fix =
      "check that the hub runs; ask the network team to allow it in the firewall, or for their proxy (HTTPS_PROXY)";
    return { message: `${host} does not accept the connection (${code})`, fix };
  }
  if (/^E(?:NOSPC|DQUOT|ROFS|ACCES|IO)$/.test(code)) {
    return { message: formatError(error), fix: "make room on the disk of `dataDir`, and check its rights" };
  }
  if (subcodeOf(error) === "stalled") {
    const fix = "check that the hub runs, and that the line does not drop large packets (MTU)";
    return { message: messageOf(error), fix };
  }
  if (!(error instanceof AppError)) return { message: formatError(error), fix: "see the log of the agent" };
  if (error.code === "signature") {
    const isClock = /CERT_(?:NOT_YET_VALID|HAS_EXPIRED)/.test(error.message);
    const fix = isClock
      ? `set the clock of this machine: it says ${now}`
      : "if this network inspects TLS, ask the network team for an exception for the hub, or for their CA";
    return { message: error.message, fix };
  }
  return { message: error.message, fix: error.fix ?? `ask the network team to let this machine reach ${host}` };
}

/**
 * Returns the code of the underlying system error, such as ENOTFOUND. If Node tried several
 * addresses, the first error counts.
 */
export function systemCode(error: unknown): string {
  if (error instanceof AggregateError) return systemCode(error.errors[0]);
  if (!(error instanceof Error)) return "";
  if ("code" in error && !(error instanceof AppError)) return String(error.code);
  return systemCode(error.cause);
}
