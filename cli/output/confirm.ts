/** Asks a question, and returns true only if the person answers yes. */
export async function confirm(
  context: { readLine?(question: string): Promise<string> },
  question: string,
): Promise<boolean> {
  const reply = await context.readLine?.(`${question} [y/N] `);
  return /^y(es)?$/i.test(reply?.trim() ?? "");
}
