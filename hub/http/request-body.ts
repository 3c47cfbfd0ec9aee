import { bodyLimit } from "hono/body-limit";
import { AppError } from "../../shared/errors.ts";
import { problemResponse } from "./problem-response.ts";

export function limitBody(maxSize: number) {
  return bodyLimit({ maxSize, onError: () => problemResponse("too-large", `the body is over ${maxSize} bytes`) });
}

/** `fix` tells the caller what to send. */
export function parseJsonBody(text: string, fix: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new AppError("malformed", "the body is not JSON", { cause, fix });
  }
}
