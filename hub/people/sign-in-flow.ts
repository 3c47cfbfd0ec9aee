import { randomBytes } from "node:crypto";
import { sha256Hex } from "../../shared/crypto/sha256.ts";

/**
 * One attempt to sign in at the identity provider. The browser keeps the attempt's secret in a
 * cookie, so the hub stores nothing until the sign-in succeeds, and an answer that was meant for
 * another browser is refused.
 */
export interface SignInFlow {
  state: string;
  nonce: string;
  /** The PKCE code verifier (RFC 7636). */
  verifier: string;
}

export function newFlowSecret(): string {
  return randomBytes(32).toString("base64url");
}

export function flowOf(secret: string): SignInFlow {
  const derive = (use: string) => sha256Hex(`${use} ${secret}`);
  return { state: derive("state"), nonce: derive("nonce"), verifier: derive("verifier") };
}
