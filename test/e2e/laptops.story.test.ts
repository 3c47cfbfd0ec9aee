/**
 * A team works with the built `skerry` on differently configured machines. The workflow runs this
 * file on macOS and Windows too, so it uses no shell, no link and no server.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { findTool } from "../../cli/build/content/run-tool.ts";
import { prebuiltFolder } from "../k8s/prebuilt.ts";
import { createRepository } from "../lab/git/repository.ts";
import { ISOLATED_ENV } from "../support/isolate-git.ts";
import { skipUnless } from "../support/skip-unless.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const ADDRESS = "https://git.example.com/acme/shops.git";
const SCRIPT = "#!/bin/sh\nexec till\n";

const pathWith = (name: "kustomize" | "kubernetes-client"): string =>
  [prebuiltFolder(name, process.env), process.env["PATH"]].join(delimiter);
const hasKustomize = (await findTool(["kustomize", "kubectl"], pathWith("kustomize"))) !== null;
const needsKustomize = skipUnless(hasKustomize, "kustomize or kubectl must be on the PATH");

function newOrigin(): string {
  const base = mkdtempSync(join(tmpdir(), "skerry-laptops-"));
  onTestFinished(() => rmSync(base, { recursive: true, force: true, maxRetries: 10 }));
  return createRepository(base, "shops.git");
}

/** Like a person on Windows, this one has USERPROFILE instead of HOME. */
function laptop(origin: string, name: string, address: string, PATH: string, settings = "") {
  const home = join(dirname(origin), name);
  const clone = join(home, "my shops");
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(clone, file)), { recursive: true });
    writeFileSync(join(clone, file), text);
  };
  write("../gitconfig", `[user]\nname = ${name}\nemail = ${name}@example.com\n${settings}`);
  const inherited = Object.entries(process.env).filter(([key]) => !/^(?:HOME|PATH|XDG_.*|SKERRY_.*)$/i.test(key));
  const own = { ...ISOLATED_ENV, PATH, USERPROFILE: home, GIT_CONFIG_GLOBAL: join(home, "gitconfig") };
  const options = { cwd: clone, env: { ...Object.fromEntries(inherited), ...own }, encoding: "utf8" } as const;
  mkdirSync(clone, { recursive: true });
  const git = (...args: string[]): string => execFileSync("git", args, { ...options, stdio: "pipe" });
  git("clone", address, ".");
  const run = (args: readonly string[], input = "") => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [SKERRY, ...args], { ...options, input });
    return { status, output: stdout + stderr };
  };
  const skerry = (line: string, input?: string): string => {
    const { status, output } = run(line.split(" "), input);
    expect(status, `skerry ${line}\n${output}`).toBe(0);
    return output;
  };
  const read = (file: string): string => readFileSync(join(clone, file), "utf8");
  return { home, git, run, skerry, read, write };
}

function startFleet(origin: string) {
  const ada = laptop(origin, "ada", origin, pathWith("kustomize"));
  ada.skerry(`init --hub 127.0.0.1:9 --git ${ADDRESS}`);
  ada.write("bundles/pos/app/start.sh", SCRIPT);
  ada.write("bundles/pos/kustomization.yaml", "namespace: shop\nresources: [app]\n");
  ada.write("bundles/pos/app/kustomization.yaml", "configMapGenerator: [{ name: start, files: [start.sh] }]\n");
  return ada;
}

const atOrigin = (origin: string, file: string): string =>
  execFileSync("git", ["-C", origin, "show", file], { encoding: "utf8" });

test("two signers with other addresses, tools and line endings sign one digest", needsKustomize, () => {
  const origin = newOrigin();
  const ada = startFleet(origin);
  ada.skerry("release pos");
  const key = join(dirname(origin), "bob-key");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  ada.write("keys/bob.pub", readFileSync(`${key}.pub`, "utf8"));
  const draft = ada.read("root.yaml").replace("  hub: keys/hub.pub", "$&\n  bob: keys/bob.pub");
  ada.write("root.yaml", draft.replace(/(pattern: pos.*release)(.*threshold: )1/, "$1, bob$22"));
  ada.skerry("root rotate --from root.yaml");
  ada.skerry("root sign");
  ada.git("add", "--all");
  ada.git("commit", "-m", "Two signers");
  ada.git("push");

  ada.write("bundles/pos/app/start.sh", `${SCRIPT}# two\n`);
  expect(ada.run(["release", "pos"]).output).toContain("has 1 of 2 required signatures; bob runs `git pull`, then");
  const signedByAda = atOrigin(origin, "main:signatures/pos/bundle.json");

  // Bob's Git writes CRLF, reaches the repository by another name, and renders with kubectl if
  // there is one.
  const settings = `[core]\nautocrlf = true\n[url "${pathToFileURL(origin)}"]\ninsteadOf = ${ADDRESS}\n`;
  const hasKubectlOnly = process.platform === "linux";
  const bob = laptop(origin, "bob", ADDRESS, pathWith(hasKubectlOnly ? "kubernetes-client" : "kustomize"), settings);
  expect(bob.read("bundles/pos/app/start.sh")).toBe(`${SCRIPT}# two\n`);
  bob.write("../.config/skerry/fleets/shops/keys/bob", readFileSync(key, "utf8"));
  expect(bob.run(["doctor"]).output).toMatch(/^ok +signing +the key bob signs versions of pos \(1 of 2 signatures\)$/m);
  const digest = `sha256:${createHash("sha256").update(signedByAda).digest("hex")}`;
  expect(bob.skerry("release pos")).toContain(`published pos@0.1.1 ${digest}`);
  expect(atOrigin(origin, "bundles/pos:bundle.json")).toBe(signedByAda);
  expect(atOrigin(origin, "main:rollouts/pos.yaml")).toContain("version: 0.1.1");
  const { files } = JSON.parse(signedByAda) as { files: { path: string }[] };
  expect(JSON.parse(atOrigin(origin, `bundles/pos:files/${files[0]?.path}`)).data).toEqual({
    "start.sh": `${SCRIPT}# two\n`,
  });

  // An editor on Windows saves the script again, and a Git without autocrlf reads it, as in WSL.
  bob.git("config", "core.autocrlf", "false");
  bob.write("bundles/pos/app/start.sh", `${SCRIPT}# two\n`.replaceAll("\n", "\r\n"));
  ada.git("pull");
  for (const person of [ada, bob]) expect(person.skerry("release pos")).toContain("pos@0.1.1: nothing is new");
});

test("the daily commands work without HOME, and name files as Git does", needsKustomize, () => {
  const ada = startFleet(newOrigin());
  const secret = "{ apiVersion: v1, kind: Secret, metadata: { name: db }, stringData: { password: '${PASSWORD}' } }\n";
  ada.write("bundles/pos/app/secret.yaml", secret);
  ada.write(
    "bundles/pos/app/kustomization.yaml",
    `resources: [secret.yaml]\n${ada.read("bundles/pos/app/kustomization.yaml")}`,
  );
  ada.skerry("release pos");
  expect(ada.skerry(`bundle check ${join("bundles", "pos")}`)).toContain("bundles/pos: no errors");
  expect(ada.skerry("bundle init menu")).toContain("bundles/menu/manifests/hello.yaml");

  const reportKey = ada.read("keys/hub.pub").split(" ").slice(0, 2).join(" ");
  for (const id of ["s-1", "s-2"])
    ada.write(`sites/${id}.yaml`, `id: ${id}\nlabels: {}\nbundles: [pos]\nreportKeys: ["${reportKey}"]\n`);
  expect(ada.skerry("site sign sites/*.yaml")).toMatch(/s-1\.json[^]*s-2\.json/);
  expect(ada.skerry("secret key")).toContain(join(ada.home, ".config", "skerry", "fleets", "shops"));

  ada.write(
    "../old/apps/till/till.yaml",
    "{ apiVersion: v1, kind: ConfigMap, metadata: { name: till, namespace: shop } }\n",
  );
  ada.write(
    "../old/cluster/till.yaml",
    `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: till, namespace: flux-system }
spec: { path: ./apps/till, prune: true, interval: 10m, sourceRef: { kind: GitRepository, name: flux-system } }
`,
  );
  ada.run(["import", join("..", "old")]);
  expect(ada.read("bundles/till/bundle.yaml")).toContain("name: till");
});
