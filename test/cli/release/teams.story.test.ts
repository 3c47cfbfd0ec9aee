/** Runs the commands of the manual, each person in a home folder of their own. */
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { VERSION } from "../../../shared/version.ts";
import { createRepository } from "../../lab/git/repository.ts";
import { ISOLATED_ENV } from "../../support/isolate-git.ts";

const TOP = join(import.meta.dirname, "../../..");
const ADDRESS = "https://git.example.com/acme/shops.git";
const LONG = { timeout: 600_000 };

function blocks(page: string, language: string): string[] {
  const text = readFileSync(join(TOP, "docs", page), "utf8");
  return [...text.matchAll(/^```(\w+)\n(.*?)^```$/gms)].flatMap(([, kind, body = ""]) =>
    kind === language ? body : [],
  );
}

const [makeKey = "", addBob = "", bobWorks = "", addTeam = "", hook = "", teamWorks = ""] = blocks(
  "security/teams.md",
  "sh",
);
const [rootOfBob = "", rootOfTeam = ""] = blocks("security/teams.md", "yaml");

let base: string;
let origin: string;

/** `edited`: what the person's editor saves. */
function attempt(person: string, script: string, edited = ""): { status: number | null; stderr: string } {
  const home = join(base, person);
  mkdirSync(home, { recursive: true });
  const program = (name: string) => `${name}() { "${process.execPath}" "${TOP}/dist/${name}.js" "$@"; }`;
  const lines = [
    `git config --global user.name ${person}; git config --global user.email ${person}@example.com`,
    program("skerry"),
    program("skerry-hub"),
    `ssh-keygen() { command ssh-keygen -N "" "$@"; }`,
    'save() { printf %s "$EDITED" > "$1"; }',
    "if [ -d shops ]; then cd shops; fi",
    // `set -e` ignores a failure before `&&`.
    script.replaceAll(ADDRESS, origin).replaceAll(" && ", "\n"),
  ];
  const env = {
    PATH: process.env["PATH"],
    HOME: home,
    ...ISOLATED_ENV,
    REMOTE_USER: person,
    EDITOR: "save",
    EDITED: edited,
  };
  return spawnSync("bash", ["-ec", lines.join("\n")], { cwd: home, env, encoding: "utf8" });
}

function run(person: string, script: string, edited?: string): void {
  const { status, stderr } = attempt(person, script, edited);
  expect(status, stderr).toBe(0);
}

const pushed = (name: string) => execFileSync("git", ["-C", origin, "show", name], { encoding: "utf8" });
const manifest = (name: string, text: string) =>
  `{ apiVersion: v1, kind: ConfigMap, metadata: { name: a, namespace: ${name} }, data: { text: ${text} } }\n`;
const releaseFirst = (name: string) =>
  run(
    "ada",
    `mkdir -p bundles/${name} && save bundles/${name}/${name}.yaml && skerry release ${name}`,
    manifest(name, "a"),
  );

interface RootDraft {
  keys?: object;
  roles?: object;
  bundles?: { pattern: string }[];
}

/** Ada's root.yaml, with these additions. */
function rootWith(additions: string): string {
  const [root, added] = [pushed("main:root.yaml"), additions].map((text) => parse(text) as RootDraft);
  return stringify({
    ...root,
    keys: { ...root?.keys, ...added?.keys },
    roles: { ...root?.roles, ...added?.roles },
    bundles: root?.bundles?.map((each) => ({
      ...each,
      ...added?.bundles?.find(({ pattern }) => pattern === each.pattern),
    })),
  });
}

function sendKey(person: string): void {
  run(person, makeKey.replace("keys/bob", `keys/${person}`));
  copyFileSync(
    join(base, person, `.config/skerry/fleets/shops/keys/${person}.pub`),
    join(base, "ada", `${person}.pub`),
  );
}

beforeAll(() => {
  base = mkdtempSync(join(tmpdir(), "skerry-teams-"));
  origin = createRepository(base, "shops.git");
  run(
    "ada",
    `git clone ${ADDRESS} && cd shops && skerry init --hub hub.example.com --git https://git.example.com/shops`,
  );
  releaseFirst("pos");
  releaseFirst("loyalty");
  sendKey("bob");
}, LONG.timeout);
afterAll(() => rmSync(base, { recursive: true, maxRetries: 10 }));

test("two people upgrade the agents after `init`, and the second one becomes an operator", LONG, () => {
  const [first = "", second = ""] = blocks("sites/upgrade.md", "sh");
  const { stderr } = attempt("ada", first.replace(/sha256:\S+/, `sha256:${"a1".repeat(32)}`));
  expect(stderr).toContain(
    `agent@${VERSION} has 1 of 2 required signatures; bob runs \`git pull\`, then \`skerry release agent\``,
  );
  run("bob", `git clone ${ADDRESS} && cd shops && ${second} cd .. && rm -rf shops`);
  expect(pushed("main:rollouts/agent.yaml")).toContain(`version: ${VERSION}`);
  expect(JSON.parse(pushed("trust:root/4.json")).bundles).toContainEqual(
    expect.objectContaining({ keys: ["release", "bob"], threshold: 2, kinds: ["Deployment.apps"] }),
  );

  run("ada", `git pull && ${addBob}`, rootWith(rootOfBob));
  run("bob", bobWorks, manifest("pos", "b"));
  expect(pushed("bundles/pos:bundle.json.bob.sig")).toContain("SSH SIGNATURE");
  expect(pushed("main:rollouts/pos.yaml")).toContain("version: 0.1.1");
});

test("a team releases its own bundle, and moves no other", LONG, () => {
  sendKey("loyalty");
  run("ada", `git pull && ${addTeam}`, rootWith(rootOfTeam));
  writeFileSync(join(origin, "hooks/update"), hook, { mode: 0o755 });
  run("loyalty", teamWorks, manifest("loyalty", "b"));
  expect(pushed("main:rollouts/loyalty.yaml")).toContain("version: 0.1.1");
  for (const [file, change] of [
    ["rollouts/pos.yaml", "s/^version: .*/version: 0.0.9/"],
    ["rollouts/loyalty.yaml", "s/^bundle: .*/bundle: pos/"],
    ["bundles/loyalty/bundle.yaml", "s/^name: .*/name: pos/"],
  ]) {
    const script = `git reset --hard origin/main && sed -i '${change}' ${file} && git commit -am edit && git push`;
    expect(attempt("loyalty", script).stderr).toContain(`the team loyalty may not change ${file}`);
  }
  expect(attempt("loyalty", "git push origin :bundles/pos").stderr).toContain("may not change refs/heads/bundles/pos");
});
