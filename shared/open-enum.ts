import * as z from "zod/mini";
import { textPattern } from "./contract/documents/schema-types.ts";

/** People read such a code in a terminal, so it cannot have control characters. */
const unknownCode = textPattern("must be a code of letters, digits and hyphens", /^[A-Za-z0-9-]{1,63}$/);

/**
 * Reads a code in a report, an event or an answer of the API. A later release may add codes, so a
 * code that is not listed is kept as text. The type names only the listed codes, so that a writer
 * cannot misspell one. A reader that looks a code up therefore needs a fallback.
 */
export function openEnum<const Code extends string>(codes: readonly Code[]): z.ZodMiniType<Code, Code> {
  return z.union([z.enum(codes), unknownCode]) as z.ZodMiniType<Code, Code>;
}
