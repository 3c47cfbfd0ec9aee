import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { ISOLATED_ENV } from "../../support/isolate-git.ts";
import { waitFor } from "../../support/wait.ts";
import { DIST } from "./hub-machine.ts";
import { manifestsOf, PATIENCE } from "./sites.ts";

const BUNDLE = `kind: BundleSource/v1
name: pos
version: 1.0.0
content: { manifests: . }
scope: [{ sites: {} }]
health: { holdFor: 1s, deadline: 20m }
`;
const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: 1.0.0
sites: {}
waves:
  - { name: canary, sites: { name: s-1 } }
  - { name: rest }
`;

/** A person with `skerry` and a clone of the fleet repository, whose root leads to the hub. */
export class Operator {
  readonly clone: string;
  readonly #env: NodeJS.ProcessEnv;
  #releases = 0;

  constructor(home: string) {
    this.clone = join(home, "shops");
    this.#env = {
      PATH: process.env["PATH"],
      HOME: home,
      ...ISOLATED_ENV,
    };
    mkdirSync(this.clone);
    writeFileSync(join(home, ".gitconfig"), "[user]\nname = Ada\nemail = ada@example.com\n");
  }

  /** Runs a line in a shell, and throws if it fails. */
  async run(line: string): Promise<string> {
    const script = `skerry() { "${process.execPath}" "${DIST}/skerry.js" "$@"; }; ${line}`;
    return (await promisify(execFile)("sh", ["-ec", script], { cwd: this.clone, env: this.#env })).stdout;
  }

  /** Repeats a command until its output matches. Line breaks count as spaces. */
  async sees(line: string, pattern: RegExp): Promise<void> {
    const check = async (): Promise<void> => assert.match((await this.run(line)).replaceAll(/\s+/g, " "), pattern);
    await waitFor(check, { ...PATIENCE, everyMs: 3_000 });
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.clone, path)), { recursive: true });
    writeFileSync(join(this.clone, path), text);
  }

  get lastRelease(): number {
    return this.#releases;
  }

  async release(options = ""): Promise<void> {
    if (this.#releases === 0) {
      this.write("bundles/pos/bundle.yaml", BUNDLE);
      this.write("rollouts/pos.yaml", ROLLOUT);
    }
    this.#releases += 1;
    this.write("bundles/pos/pos.yaml", manifestsOf(this.#releases));
    await this.run(`git add bundles rollouts; git commit -m 'Change the till'; skerry release pos ${options}`);
  }

  /** Publishes a root that lists this address before all others. */
  async addAddress(port: number, certificate: string): Promise<void> {
    this.write(`keys/${port}.crt`, certificate);
    const root = readFileSync(join(this.clone, "root.yaml"), "utf8");
    this.write(
      "root.yaml",
      root.replace(/^hubs:\n/m, `$&  - { url: "mqtts://127.0.0.1:${port}", ca: keys/${port}.crt }\n`),
    );
    await this.run(`skerry root rotate --from root.yaml; skerry root sign
      git add root root.yaml keys; git commit -m 'Add an address'; git push; skerry publish`);
  }
}
