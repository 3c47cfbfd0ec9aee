/**
 * Text that is copied from a web page or a word processor may have no-break spaces, which look like
 * spaces.
 */
export const NO_BREAK_SPACE = {
  message: "a no-break space stands where YAML needs a normal space",
  fix: "replace it with a normal space",
};

/**
 * YAML treats a no-break space as a letter if it comes before a key, or between the colon and the
 * value.
 */
export function hasNoBreakSpace(line: string): boolean {
  return /^[ -]*(?:[\u00a0\u2007\u202f\u3000]|[\w./-]+: *[\u00a0\u2007\u202f\u3000])/.test(line);
}
