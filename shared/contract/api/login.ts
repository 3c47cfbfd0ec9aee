import * as z from "zod/mini";
import { sha256, textPattern } from "../documents/schema-types.ts";

/** `skerry login` sends this query to `GET /login/command`. */
export const loginRequest = z.object({
  /** This is the SHA-256 of the `verifier`. */
  challenge: sha256,
  /** Names the machine on which the command runs, so that the person can recognize it. */
  machine: textPattern("must be the name of a machine", /^[\w.-]{1,64}$/),
  /**
   * The command waits for the code at this port of 127.0.0.1. Without a port, the person types the
   * code.
   */
  port: z.optional(textPattern("must be a port", /^[1-9]\d{0,4}$/)),
});

/** This is the body of `POST /login/command/session`. */
export const loginCode = z.object({
  code: z.string(),
  /** Only the command that started the login knows this secret. */
  verifier: z.string(),
});

export const loginAnswer = z.object({
  /** The client sends this as `Authorization: Bearer SECRET`. */
  secret: z.string(),
  name: z.string(),
});

export type LoginRequest = z.infer<typeof loginRequest>;
export type LoginAnswer = z.infer<typeof loginAnswer>;
