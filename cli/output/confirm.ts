import type { CliContext } from "../context.ts";

/** Asks a question, and returns true only if the person answers yes. */
export async function confirm(context: Pick<CliContext, "readLine">, question: string): Promise<boolean> {
  const reply = await context.readLine?.(`${question} [y/N] `);
  return /^y(es)?$/i.test(reply?.trim() ?? "");
}
