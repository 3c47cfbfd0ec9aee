/** An application's own repository, which a Git server offers over HTTP to those with a login. */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { type GitServer, startGitServer } from "../../lab/git/server.ts";
import type { ReleaseFleet } from "./release-fleet.ts";

export interface Application {
  folder: string;
  url: string;
  server: GitServer;
  /** This is a line for Git's credential store. */
  login: string;
  git(...args: string[]): string;
  /** Commits these changes, with an annotated tag. Null deletes, and `-> target` makes a link. */
  commit(files: Record<string, string | null>, tag?: string): string;
}

/** Gives the login to the fleet's clone, through a credential helper. */
export async function startApplication(fleet: ReleaseFleet, old = false): Promise<Application> {
  const root = join(fleet.base, "applications");
  const folder = join(root, "till");
  mkdirSync(folder, { recursive: true });
  const user = ["-c", "user.name=Lab", "-c", "user.email=lab@example.com"];
  const git = (...args: string[]) =>
    execFileSync("git", ["-C", folder, ...user, ...args], { stdio: "pipe" })
      .toString()
      .trim();
  git("init", "--initial-branch=main");
  const server = await startGitServer({ root, old, allowed: [`Basic ${btoa("ada:secret")}`] });
  onTestFinished(() => server.stop());
  const login = server.url.replace("//", "//ada:secret@");
  writeFileSync(join(root, "logins"), `${login}\n`);
  fleet.git("config", "credential.helper", `store --file ${root}/logins`);
  const commit: Application["commit"] = (files, tag) => {
    for (const [name, text] of Object.entries(files)) {
      const file = join(folder, name);
      rmSync(file, { recursive: true, force: true });
      mkdirSync(dirname(file), { recursive: true });
      if (text?.startsWith("-> ")) symlinkSync(text.slice(3), file);
      else if (text !== null) writeFileSync(file, text);
    }
    git("add", "--force", "--", ...Object.keys(files));
    git("commit", "-m", "change");
    if (tag !== undefined) git("tag", "--force", "-m", tag, tag);
    return git("rev-parse", "HEAD");
  };
  return { folder, url: `${server.url}/till`, server, login, git, commit };
}
