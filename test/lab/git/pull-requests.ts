/**
 * This file plays a Git host with a protected `main`, squash merges, and the jobs of a pipeline.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { runSkerry } from "../../../cli/program.ts";
import type { Journal } from "../../../shared/ports.ts";

const PROTECTION = `#!/bin/sh
while read old new ref; do
  [ "$ref" != refs/heads/main ] || [ -n "$MAY_PUSH_MAIN" ] || { echo "main is protected"; exit 1; }
done
`;

/** From now on, `main` takes a push only from the identity that may bypass its protection. */
export function protectMain(bare: string): void {
  mkdirSync(join(bare, "hooks"), { recursive: true });
  writeFileSync(join(bare, "hooks/pre-receive"), PROTECTION, { mode: 0o755 });
}

export interface Outcome {
  code: number;
  text: string;
}

export class Clone {
  readonly folder: string;
  env: Record<string, string> = {};
  /** This is the standard input of `skerry`. */
  input = "";
  /** If this is set, a person at a terminal gives these replies, one for each question. */
  replies: string[] | undefined;
  journal: Journal = () => {};

  constructor(folder: string) {
    this.folder = folder;
  }

  git(...args: string[]): string {
    const identity = ["-c", "user.name=Developer", "-c", "user.email=developer@example.com"];
    return String(execFileSync("git", ["-C", this.folder, ...identity, ...args], { stdio: "pipe" })).trim();
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), "utf8");
  }

  write(file: string, text: string): void {
    mkdirSync(dirname(join(this.folder, file)), { recursive: true });
    writeFileSync(join(this.folder, file), text);
  }

  edit(file: string, from: string | RegExp, to: string): void {
    const text = this.read(file);
    if (text.replace(from, to) === text) throw new Error(`the edit of ${from} changes nothing in ${file}`);
    this.write(file, text.replace(from, to));
  }

  async skerry(...args: string[]): Promise<Outcome> {
    const lines: string[] = [];
    const print = (line: string): void => void lines.push(line);
    const { folder, env, journal } = this;
    const readHidden = async (): Promise<Buffer> => Buffer.from(this.input);
    const readLine = async (question: string): Promise<string> => {
      const reply = this.replies?.shift() ?? "";
      print(question + reply);
      return reply;
    };
    const input = { readHidden, ...(this.replies && { readLine, isInteractive: true }) };
    const code = await runSkerry(args, { folder, env, journal, now: Date.now(), print, printError: print, ...input });
    return { code, text: lines.join("\n") };
  }
}

export class PullRequests {
  readonly origin: Clone;
  /** Each new clone runs `skerry` with this environment. */
  env: Record<string, string> = {};
  readonly #scratch: string;
  #count = 0;

  /** Protects `main` of the bare repository. Clones are made in `scratch`. */
  constructor(bare: string, scratch: string) {
    this.origin = new Clone(bare);
    this.#scratch = scratch;
    protectMain(bare);
  }

  clone(...options: string[]): Clone {
    const clone = new Clone(mkdtempSync(join(this.#scratch, "clone-")));
    clone.git("clone", "--quiet", "--template=", "--branch=main", ...options, this.origin.folder, ".");
    clone.env = { ...this.env };
    return clone;
  }

  /** Returns a new clone of the one identity that may push past the protection. */
  job(): Clone {
    return this.clone("--config=remote.origin.receivepack=MAY_PUSH_MAIN=1 git-receive-pack");
  }

  /** Pushes a developer's change to a new branch, and returns that branch. */
  open(change: (clone: Clone) => unknown): string {
    const branch = `change-${++this.#count}`;
    const clone = this.clone();
    change(clone);
    clone.git("add", "--all");
    if (clone.git("status", "--porcelain") !== "") clone.git("commit", "--quiet", "-m", branch);
    clone.git("push", "--quiet", "origin", `HEAD:refs/heads/${branch}`);
    return branch;
  }

  /** Throws if the revert has a conflict. */
  revert(commit: string): string {
    return this.open((clone) => clone.git("revert", "--no-edit", commit));
  }

  /** Plans the result of the merge, without any key. */
  async check(branch: string): Promise<Outcome & { markdown: string }> {
    const clone = this.clone();
    clone.git("merge", "--quiet", "--no-ff", "--no-edit", `origin/${branch}`);
    const outcome = await clone.skerry("plan", "--base", "origin/main", "--markdown", "plan.md");
    if (!outcome.text.startsWith("Plan")) throw new Error(outcome.text);
    return { ...outcome, markdown: clone.read("plan.md") };
  }

  /** Squashes the branch into one commit with all its messages, and returns that commit. */
  merge(branch: string): string {
    const clone = this.job();
    clone.git("merge", "--quiet", "--squash", `origin/${branch}`);
    const messages = clone.git("log", "--format=* %B", `..origin/${branch}`);
    clone.git("commit", "--quiet", "--allow-empty", "-m", `Merge ${branch}`, "-m", messages);
    clone.git("push", "--quiet", "origin", "main", `:${branch}`);
    return clone.git("rev-parse", "HEAD");
  }
}
