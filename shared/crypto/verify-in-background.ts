import { verify } from "node:crypto";
import type { PublicKey } from "./ssh-public-key.ts";

let answers: (() => void)[] = [];

/**
 * Verifies an ed25519 signature in Node's thread pool. Results that are ready at the same time are
 * delivered in one iteration of the event loop, so that the caller can store their messages
 * together.
 */
export function verifyInBackground(data: Uint8Array, key: PublicKey, signature: Uint8Array): Promise<boolean> {
  return new Promise((resolve, reject) => {
    verify(null, data, key.keyObject, signature, (error, isValid) => {
      if (answers.length === 0) setImmediate(giveAnswers);
      answers.push(() => (error === null ? resolve(isValid) : reject(error)));
    });
  });
}

function giveAnswers(): void {
  const ready = answers;
  answers = [];
  for (const answer of ready) answer();
}
