/**
 * The runners of GitHub and Azure DevOps obey commands in a job's output, such as `##[error]`
 * anywhere in a line, and `::error::` at its start. Text from a manifest must not give them one.
 */
export function withoutRunnerCommands(text: string): string {
  return text.replaceAll(/##(?=(?:vso)?\[)/g, "## ").replaceAll(/^([ \t]*):(?=:)/gm, "$1: ");
}

export function hasRunnerCommands(env: Readonly<Record<string, string | undefined>>): boolean {
  return env["GITHUB_ACTIONS"] !== undefined || env["TF_BUILD"] !== undefined;
}
