import type { ProviderUser } from "./provider-claims.ts";

/** The session of somebody who signed in with a browser or `skerry login`. */
export interface Session {
  /** The SHA-256 of the session's secret, which the browser keeps in a cookie. */
  id: string;
  startedAt: number;
  /** The time of the last request, accurate to a few minutes. */
  usedAt: number;
  by: TokenProof | ProviderProof;
}

/** A session that began with a token ends when that token does. */
interface TokenProof {
  kind: "token";
  /** The SHA-256 of the token. */
  hash: string;
}

export interface ProviderProof extends ProviderUser {
  kind: "provider";
  /** When the provider last confirmed the person's groups. */
  confirmedAt: number;
  /** The token is encrypted with the session's secret, which the hub does not store. */
  refreshToken: string | null;
}

const HOUR_MS = 3_600_000;
const IDLE_MS = 8 * HOUR_MS;
const LONGEST_MS = 24 * HOUR_MS;
const REFRESH_MS = HOUR_MS / 12;

export function sessionEnd(session: Session): number {
  const { by } = session;
  return by.kind === "provider" ? Math.min(latestEnd(session), by.confirmedAt + HOUR_MS) : latestEnd(session);
}

/** Returns when the session ends even if the provider keeps confirming the groups. */
export function latestEnd({ startedAt, usedAt }: Session): number {
  return Math.min(startedAt + LONGEST_MS, usedAt + IDLE_MS);
}

/** Whether the hub must ask the provider for the person's groups again. */
export function isRefreshDue({ confirmedAt, refreshToken }: ProviderProof, now: number): boolean {
  return refreshToken !== null && now - confirmedAt >= REFRESH_MS;
}
