/**
 * Returns the page of a commit at its Git host, or null if the repository has no such address. The
 * link never has the user or the password of the repository's address.
 */
export function commitHref({ repo, commit }: { repo: string; commit: string }): string | null {
  const [, scheme, host, port = "", path] =
    /^(?:(https?|ssh):\/\/)?(?:[^/]*@)?([\w-]+(?:\.[\w-]+)+)(:\d+(?=\/))?[:/]([\w./~%-]+?)(?:\.git)?\/?$/.exec(repo) ??
    [];
  if (host === undefined || !/^[0-9a-f]{40,64}$/.test(commit)) return null;
  const origin = scheme?.startsWith("http") ? `${scheme}://${host}${port}` : `https://${host}`;
  return `${origin}/${path}/${host === "bitbucket.org" ? "commits" : "commit"}/${commit}`;
}
