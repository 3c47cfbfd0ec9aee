import * as z from "zod/mini";
import { sha256, textPattern } from "../../../shared/documents/schema-types.ts";

/** The query of `GET /login/command`: what `skerry login` asks for. */
export const loginRequest = z.object({
  /** SHA-256 of the `verifier`. */
  challenge: sha256,
  /** For people: the machine of the command. */
  machine: textPattern("must be the name of a machine", /^[\w.-]{1,64}$/),
  /** On 127.0.0.1, where the command waits for the code. Left out: the person types the code. */
  port: z.optional(textPattern("must be a port", /^[1-9]\d{0,4}$/)),
});

/** `POST /login/command/session`. */
export const loginCode = z.object({
  code: z.string(),
  /** The secret that only the command has. */
  verifier: z.string(),
});

export const loginAnswer = z.object({
  /** To send as `Authorization: Bearer SECRET`. */
  secret: z.string(),
  name: z.string(),
});

export type LoginRequest = z.infer<typeof loginRequest>;
export type LoginAnswer = z.infer<typeof loginAnswer>;
