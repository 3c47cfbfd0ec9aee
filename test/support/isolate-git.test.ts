import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFile } from "./temporary-file.ts";

test("a visitor's Git configuration neither stops a commit nor changes it", () => {
  const home = dirname(temporaryFile("home"));
  mkdirSync(join(home, ".config/git"), { recursive: true });
  writeFileSync(join(home, ".gitconfig"), "[commit]\ngpgsign = true\n[gpg]\nprogram = false\n");
  writeFileSync(join(home, ".config/git/ignore"), "*.txt\n");
  writeFileSync(join(home, ".config/git/attributes"), "* text\n");
  writeFileSync(join(home, "a.txt"), "a\r\n");
  const script = `
    import { execSync } from "node:child_process";
    import { isolateGit } from ${JSON.stringify(new URL("isolate-git.ts", import.meta.url))};
    isolateGit();
    execSync("git init -q && git add a.txt && git commit -qm a && git show HEAD:a.txt", { stdio: "inherit" });`;
  const env = { PATH: process.env["PATH"], HOME: home, GIT_DIR: "/nowhere" };
  const options = { cwd: home, env, encoding: "utf8", stdio: "pipe" } as const;
  expect(execFileSync(process.execPath, ["--input-type=module", "-e", script], options)).toBe("a\r\n");
});
