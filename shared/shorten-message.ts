/** A longer last clause is not advice, but a further quote from a server. */
const MAX_ADVICE_LENGTH = 130;
/** The beginning of a message names the object, so this much of it always stays. */
const MIN_START_LENGTH = 50;

/**
 * Cuts a message to `maxLength` characters. A message ends with its advice, after a semicolon. That
 * advice stays, and the text before it is shortened instead.
 */
export function shortenMessage(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text.toWellFormed();
  const start = text.lastIndexOf("; ");
  const advice = `...${text.slice(start)}`;
  const fits = start !== -1 && advice.length <= Math.min(MAX_ADVICE_LENGTH, maxLength - MIN_START_LENGTH);
  return (fits ? text.slice(0, maxLength - advice.length) + advice : text.slice(0, maxLength)).toWellFormed();
}
