import * as https from "node:https";
import type { Duplex } from "node:stream";
import * as tls from "node:tls";
import { AppError } from "../errors.ts";
import { oneLine, peerChain, peerProblem } from "./pinned-certificate.ts";

export type Connected = (error: Error | null, stream: Duplex) => void;

/**
 * Opens a TLS connection, and verifies the server before the caller can send anything.
 *
 * If `pins` holds PEM certificates, only their keys are trusted, even after they have expired. If
 * it is empty, Node's certificate authorities are trusted. If it is null, any server is accepted,
 * which is only for downloading documents that are verified separately.
 *
 * Fails with `signature`. The error names the issuer, which is often a proxy that inspects TLS.
 */
export function connectVerified(
  options: tls.ConnectionOptions,
  pins: string | null,
  connected: Connected = () => {},
): void {
  const done = connected as (error: Error | null, stream?: Duplex) => void;
  const socket = tls.connect({ ...options, rejectUnauthorized: false });
  const giveUp = () => socket.destroy(timeoutError(socket.connecting));
  socket.once("error", done);
  // The request gets this socket only after the verification, so it cannot handle this timeout.
  socket.once("timeout", giveUp);
  socket.once("secureConnect", () => {
    socket.removeListener("error", done);
    socket.removeListener("timeout", giveUp);
    const host = String(options.host);
    const error = pins === null ? null : serverError(socket, pins, host);
    if (error === null) return done(null, socket);
    socket.destroy();
    done(error);
  });
}

/**
 * `isConnecting` means that not even TCP has connected, as behind a firewall that drops packets.
 */
function timeoutError(isConnecting: boolean): Error {
  if (!isConnecting) return new Error("the server does not complete the TLS handshake");
  return Object.assign(new Error("nothing answers at this address; a firewall may drop the packets"), {
    code: "ETIMEDOUT",
  });
}

/** Returns an error if the connection's server is not trusted. See `connectVerified` for `pins`. */
export function serverError(socket: tls.TLSSocket, pins: string, host: string): AppError | null {
  const problem = pins === "" ? authorityProblem(socket) : peerProblem(socket, pins, host);
  if (problem === null) return null;
  return new AppError("signature", `the server's certificate is not trusted: ${problem}`, {
    where: host,
    fix: "if a proxy of your own opens TLS here, name its CA in `hub.caFile`",
  });
}

function authorityProblem(socket: tls.TLSSocket): string | null {
  if (socket.authorized) return null;
  const issuer = oneLine(peerChain(socket)[0]?.issuer ?? "an unknown authority");
  return `it is issued by ${issuer} (${String(socket.authorizationError)})`;
}

/** An HTTPS agent that connects through `connectVerified`, without a proxy. */
export class VerifyingAgent extends https.Agent {
  readonly #pins: string | null;

  constructor(options: https.AgentOptions & { pins: string | null }) {
    const { pins, ...rest } = options;
    super(rest);
    this.#pins = pins;
  }

  override createConnection(options: https.RequestOptions & tls.ConnectionOptions, connected?: Connected): undefined {
    connectVerified(options, this.#pins, connected);
  }
}
