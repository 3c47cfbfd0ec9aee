/** This file sends the request of a dialog, and says what has become of it. */

import { signal } from "@preact/signals";
import type { SiteVerbAnswer } from "../../../../shared/contract/api/verb.ts";
import { type Refusal, refusalOf } from "../state/ask-hub.ts";
import { setMe } from "../state/person.ts";

export type Problem = Pick<Refusal, "detail"> & Partial<Refusal>;

export type Outcome =
  | { kind: "done"; answer: unknown }
  | { kind: "refused"; problem: Problem }
  /** The request may have arrived. `problem` is the hub's own answer, if there was one. */
  | { kind: "unknown"; problem: Problem };

/** Keeps the credentials of a person who is not signed in until the page is closed. */
export const credentials = signal({ who: "", token: "" });

/** Returns a request with the credentials that the person has last entered, if any. */
export function postAsPerson(body: object): RequestInit {
  const { who, token } = credentials.value;
  return {
    method: "POST",
    headers: { "content-type": "application/json", ...(token !== "" && { authorization: `Bearer ${token}` }) },
    body: JSON.stringify({ ...(who !== "" && { who }), ...body }),
  };
}

const LOST: Problem = {
  detail: "The connection failed. The hub may still have received the request.",
  fix: "Check the state before you try again.",
};

/** Sends the body to each path in turn. A conflict at one path does not stop the others. */
export async function sendVerb(paths: readonly string[], body: object): Promise<Outcome> {
  const outcomes: Outcome[] = [];
  for (const path of paths) {
    const outcome = await send(path, body);
    const isOfAll = outcomes.length === 0 && outcome.kind !== "done" && outcome.problem.status !== 409;
    if (paths.length === 1 || isOfAll) return outcome;
    outcomes.push(outcome);
  }
  const failures = outcomes.flatMap((outcome) => (outcome.kind === "done" ? [] : outcome.problem.detail));
  if (failures.length > 0) {
    const summary = failures.length === paths.length ? "Nothing was changed" : "This was done only in part";
    return { kind: "refused", problem: { detail: `${summary}: ${failures.join("; ")}` } };
  }
  const answers = outcomes.flatMap((outcome) => (outcome.kind === "done" ? (outcome.answer as SiteVerbAnswer) : []));
  return { kind: "done", answer: { words: answers.map(({ words }) => words).join("\n") } };
}

async function send(path: string, body: object): Promise<Outcome> {
  try {
    const response = await fetch(path, postAsPerson(body));
    if (response.ok) return { kind: "done", answer: await response.json() };
    if (response.status === 401) return { kind: "refused", problem: signInProblem() };
    if (response.status < 500) return { kind: "refused", problem: await refusalOf(response) };
    // A load balancer answers without a problem if the hub has stopped or frozen with the request.
    const isOfHub = response.headers.get("content-type")?.includes("problem+json") === true;
    return { kind: "unknown", problem: isOfHub ? await refusalOf(response) : LOST };
  } catch {
    return { kind: "unknown", problem: LOST };
  }
}

/** The hub's own advice is for programs. */
function signInProblem(): Problem {
  const why = credentials.value.token === "" ? "Your sign-in has expired" : "The hub does not know this token";
  setMe(null);
  return { status: 401, detail: `${why}, so nothing was changed.` };
}

/** `crypto.randomUUID` is missing on a page without TLS. */
export function randomId(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(2)), (part) => part.toString(36)).join("");
}
