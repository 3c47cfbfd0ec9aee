/** These few lines expand to more than the limit, but a tool that gets them by mistake survives. */
export const NESTED_ALIASES: string = [
  `a0: &a0 ${"x".repeat(1000)}\n`,
  ...[1, 2, 3, 4].map((level) => `a${level}: &a${level} [${Array(9).fill(`*a${level - 1}`)}]\n`),
].join("");
