/** Recognises HTTP 429 in an error message of containerd, Helm or cosign. */
export function mentionsRateLimit(message: string): boolean {
  return /\btoo ?many ?requests\b|\bstatus(?: code)?:? 429\b/i.test(message);
}
