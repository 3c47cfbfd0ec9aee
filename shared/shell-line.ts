/**
 * Quotes words so that a POSIX shell reads them back exactly. Each path, address or free text in a
 * command that Skerry suggests goes through this function. The names of sites, bundles and rollouts
 * need no quotes, because their schemas allow only letters, digits and hyphens.
 */
export function shellLine(...words: readonly string[]): string {
  // Zsh expands a word that begins with `=`.
  return words
    .map((word) => (/^(?!=)[\w./:=,@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(" ");
}
