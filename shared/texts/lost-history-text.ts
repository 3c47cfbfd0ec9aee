/** `lacks` is a commit of `main`, the number of a root, or the version of a bundle. */
export function lostHistoryText({ branch, lacks }: { branch: string; lacks: string }): string {
  const what =
    branch === "main" ? `commit ${lacks.slice(0, 9)}` : `${branch === "trust" ? "root" : "version"} ${lacks}`;
  return `the branch ${branch} no longer has ${what}, which the hub has read there`;
}
