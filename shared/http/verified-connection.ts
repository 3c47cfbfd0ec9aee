import { isIP, type Socket } from "node:net";
import * as tls from "node:tls";
import { AppError } from "../errors.ts";
import { eventInTime, type StepOptions } from "./connection-step.ts";
import { plainAnswerError } from "./explain-failure.ts";
import { oneLine, peerChain, peerProblem } from "./pinned-certificate.ts";

/** Says which server the caller expects. All certificates are PEM. */
export interface ExpectedServer {
  /**
   * Only the keys of these certificates are trusted, even after they have expired. If this is empty
   * or missing, certificate authorities are trusted. If it is null, any server is accepted, which
   * is only for downloading documents that are verified separately.
   */
  pins?: string | null | undefined;
  /** These certificate authorities replace the authorities that Node trusts. */
  ca?: string | undefined;
  /** The protocols to offer in the handshake. */
  alpn?: string[];
  /** Limits what the handshake offers. */
  handshake?: Pick<tls.ConnectionOptions, "sigalgs" | "ecdhCurve">;
  /** Keeps the TLS session, so that the next handshake with this server needs fewer bytes. */
  resumption?: { session?: Buffer | undefined } | undefined;
}

/** These certificates are trusted in addition, because the local network inspects TLS. */
export interface AddedTrust {
  /** Certificate authorities. The chain, its dates and constraints, and the host name must hold. */
  companyCa?: string | undefined;
  /** These count like `pins`, wherever the caller gives `pins`. */
  morePins?: string | undefined;
}

export interface VerifiedConnection {
  socket: tls.TLSSocket;
  /** The issuer of the server's certificate, if it is trusted only because of `AddedTrust`. */
  inspectedBy: string | undefined;
}

/**
 * Starts TLS on a connection, and verifies the server before the caller can send anything. If the
 * server is not trusted, the error names the issuer, which is often a proxy that inspects TLS. Its
 * code is `signature` if the caller gives `pins`, and otherwise `unreachable`.
 */
export async function connectVerified(
  plain: Socket,
  host: string,
  options: ExpectedServer & AddedTrust & StepOptions,
): Promise<VerifiedConnection> {
  const { alpn, resumption = {} } = options;
  const socket = tls.connect({
    socket: plain,
    host,
    servername: isIP(host) === 0 ? host : "",
    rejectUnauthorized: false,
    ALPNProtocols: alpn,
    session: resumption.session,
    ...options.handshake,
    ...authoritiesOf(options),
  });
  socket.on("session", (session) => {
    // A resumed session shows no certificate, so it keeps the result of this verification.
    if (socket.authorized && options.pins === undefined && !options.companyCa) resumption.session = session;
  });
  try {
    await eventInTime(
      socket,
      "secureConnect",
      options,
      () => new AppError("unreachable", "the server does not complete the TLS handshake", { subcode: "stalled" }),
    );
    const inspectedBy = verify(socket, host, options);
    options.onStep?.(
      "TLS",
      inspectedBy === undefined
        ? "the certificate is the expected one"
        : `${inspectedBy} inspects the connection, and is trusted`,
    );
    return { socket, inspectedBy };
  } catch (error) {
    resumption.session = undefined;
    socket.destroy();
    throw plainAnswerError(error) ?? error;
  }
}

/** This is kept, because reading all public authorities takes much time and memory. */
let publicAndCompany: { companyCa: string; secureContext: tls.SecureContext } | undefined;

/** A company often hands out only the intermediate authority of its proxy, which curl accepts. */
function authoritiesOf({ pins, ca, companyCa }: ExpectedServer & AddedTrust): tls.ConnectionOptions {
  if (!companyCa || pins === null) return { ca };
  const contextWith = (others: readonly string[]): tls.SecureContext =>
    tls.createSecureContext({ ca: [...others, companyCa], allowPartialTrustChain: true });
  if (pins) return { secureContext: contextWith([]) };
  if (ca !== undefined) return { secureContext: contextWith([ca]) };
  if (publicAndCompany?.companyCa !== companyCa)
    publicAndCompany = { companyCa, secureContext: contextWith(tls.getCACertificates()) };
  return { secureContext: publicAndCompany.secureContext };
}

/** Throws unless the server is trusted. Returns the value for `inspectedBy`. */
function verify(socket: tls.TLSSocket, host: string, trust: ExpectedServer & AddedTrust): string | undefined {
  const { pins, companyCa, morePins } = trust;
  if (pins === null) return undefined;
  const matches = (pem: string | undefined): boolean => !!pem && peerProblem(socket, pem, host) === null;
  const issuer = oneLine(peerChain(socket)[0]?.issuer ?? "an unknown authority");
  if (matches(pins)) return undefined;
  if (socket.authorized && !pins) return matches(companyCa) ? issuer : undefined;
  // With pins, the company's authorities are the only ones that the handshake has used.
  if (socket.authorized && companyCa) return issuer;
  if (pins !== undefined && matches(morePins)) return issuer;
  const problem =
    pins && !companyCa
      ? peerProblem(socket, pins, host)
      : `it is issued by ${issuer} (${String(socket.authorizationError)})`;
  const message = `the server's certificate is not trusted: ${problem}`;
  if (pins === undefined) {
    const fix = "configure the certificate of its authority, and check the clock of this machine";
    throw new AppError("unreachable", message, { fix, subcode: "untrusted" });
  }
  throw new AppError("signature", message, {
    where: host,
    subcode: "untrusted",
    fix: "if a proxy of your company inspects TLS here, add its certificate authority",
  });
}
