import type { SigningContext } from "../checkout/signing-context.ts";
import type { CliContext } from "../context.ts";

/** Prints the warnings of `work` after its other output, so that no diff scrolls them away. */
export async function withWarningsLast<T>(
  signing: SigningContext,
  work: (signing: SigningContext) => Promise<T>,
): Promise<T> {
  const { printNotes } = signing.context;
  const held: string[] = [];
  const flush = (): void => printNotes("warning", held.splice(0));
  const context: CliContext = {
    ...signing.context,
    printNotes: (kind, notes) => (kind === "warning" ? void held.push(...notes) : printNotes(kind, notes)),
  };
  return await work({ ...signing, context }).finally(flush);
}
