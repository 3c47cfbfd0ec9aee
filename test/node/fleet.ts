import { hash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { CHECKOUT } from "./agent-image.ts";
import type { Machine } from "./machine.ts";
import { putFile } from "./registry.ts";
import { eventually } from "./wait.ts";

const GIT_PORT = 21418;
const KEYS = ["root", "site", "hub", "ada", "bob"] as const;

type Author = "ada" | "bob";

/** Keys of YAML files, which replace those that the fleet has by default. */
export interface FleetOptions {
  /** Of the delegation for `app-*` in root.yaml. */
  delegation?: { keys?: readonly Author[]; [key: string]: unknown };
  root?: object;
  hub?: object;
  agent?: object;
  /** The list for `skerry join create`, as CSV. */
  sites?: string;
  /** Of the operator's token. */
  roles?: string;
}

export interface Release {
  /** More keys of bundle.yaml. */
  bundle?: object;
  /** More keys of the rollout file. With `false`, the version is only published. */
  rollout?: object | false;
  /**
   * Runs `skerry bundle lock` first, which records the sizes of the images that have only a tag.
   */
  locks?: boolean;
  /** A folder to publish to, instead of Git. */
  to?: string;
}

/**
 * The operator's side, in the WAN: Git server, hub with TLS, and a clone of the fleet repository.
 */
export class Fleet {
  /** The clone. */
  readonly folder: string;
  readonly joinFile: string;
  private readonly machine: Machine;
  private authors: readonly Author[] = ["ada"];
  private lastTurn: Promise<unknown> = Promise.resolve();

  constructor(machine: Machine) {
    this.machine = machine;
    this.folder = join(machine.folder, "fleet");
    this.joinFile = join(this.folder, "joins/batch.yaml");
  }

  async start(options: FleetOptions): Promise<void> {
    this.authors = options.delegation?.keys ?? this.authors;
    const git = await this.serveRepository("fleet.git");
    await this.createRepository(options);
    await this.startHub(git, options);
    this.put("../sites.csv", options.sites ?? "site,hostname,bundles\ns-1,box,agent app-*\n");
    // A real site waits up to a minute before it asks again.
    this.put("../agent.yaml", stringify({ reconnect: { within: "1s", atMost: "3s" }, ...options.agent }));
    await this.skerry("join", "create", "batch", "--from", "../sites.csv", "--for", "1d", "--agent", "../agent.yaml");
  }

  /** Starts the Git server with an empty repository, and returns its address. */
  async serveRepository(name: string): Promise<string> {
    const identity = "git config --global user.name Ada; git config --global user.email ada@example.com";
    await this.machine.inWan("sh", "-ec", `${identity}; git init -q --bare -b main git/${name}`);
    const root = join(this.machine.folder, "git");
    await this.serve("git", join(CHECKOUT, "test/lab/git/main.ts"), "--root", root, "--port", String(GIT_PORT));
    const address = `http://127.0.0.1:${GIT_PORT}/${name}`;
    await eventually(() => this.machine.inWan("git", "ls-remote", address));
    return address;
  }

  /** The command `skerry` in the clone, with the operator's token. */
  async skerry(...args: string[]): Promise<string> {
    return await this.run(
      "SKERRY_TOKEN_FILE=../token",
      "NODE_EXTRA_CA_CERTS=../ca.crt",
      "node",
      join(CHECKOUT, "dist/skerry.js"),
      ...args,
    );
  }

  /** The file of a private key. */
  key(name: (typeof KEYS)[number]): string {
    return join(this.machine.folder, "private", name);
  }

  put(file: string, content: string): void {
    putFile(join(this.folder, file), content);
  }

  /** Commits all files, and pushes. */
  async commit(message: string): Promise<void> {
    await this.run(
      "sh",
      "-c",
      'git add . && git commit -q --allow-empty -m "$0" && git push -q origin HEAD:main',
      message,
    );
  }

  /** Tests that run at the same time share the clone, so they change it in turn. */
  async inTurn<T>(change: () => Promise<T>): Promise<T> {
    const turn = this.lastTurn.then(change, change);
    this.lastTurn = turn;
    return await turn;
  }

  /** Waits until a machine asks to be this site, and accepts it. */
  async accept(site = "s-1"): Promise<void> {
    await eventually(async () => {
      const output = await this.skerry("site", "accept", "--batch", "batch", "--key", this.key("site"));
      if (!existsSync(join(this.folder, `sites/${site}.yaml`))) throw new Error(`${site} is not accepted: ${output}`);
    });
  }

  /**
   * Builds, signs, publishes and rolls out a version of a bundle `app-*`. It does not wait for the
   * site.
   */
  async release(name: string, version: string, manifests: string, release: Release = {}): Promise<void> {
    await this.inTurn(async () => {
      this.put(`bundles/${name}/manifests/all.yaml`, manifests);
      const source = { kind: "BundleSource/v1", content: { manifests: "manifests" }, scope: [{ sites: {} }] };
      await this.publish({ ...source, name, version }, this.authors, release);
    });
  }

  /** The same for a version of the agent. `edit` changes the YAML of its Deployment. */
  async releaseAgent(
    version: string,
    image: string,
    release: Release = {},
    edit = (yaml: string): string => yaml,
  ): Promise<void> {
    await this.inTurn(async () => {
      await this.skerry("agent", "bundle", "--version", version, "--image", image);
      const manifest = "bundles/agent/manifests/agent.yaml";
      this.put(manifest, edit(readFileSync(join(this.folder, manifest), "utf8")));
      const source = parse(readFileSync(join(this.folder, "bundles/agent/bundle.yaml"), "utf8")) as object;
      await this.publish({ ...source, name: "agent", version }, ["ada", "bob"], release);
    });
  }

  private async publish(
    source: { name: string; version: string },
    signers: readonly Author[],
    { bundle, rollout, locks, to }: Release,
  ): Promise<void> {
    const { name, version } = source;
    this.put(
      `bundles/${name}/bundle.yaml`,
      stringify({ ...source, health: { holdFor: "2s", deadline: "5m" }, ...bundle }),
    );
    if (locks) await this.skerry("bundle", "lock", `bundles/${name}`);
    await this.commit(`${name} ${version}`);
    await this.skerry("bundle", "build", `bundles/${name}`);
    for (const signer of signers) await this.skerry("bundle", "sign", `${name}@${version}`, "--key", this.key(signer));
    await this.skerry("bundle", "publish", `${name}@${version}`, ...(to === undefined ? [] : ["--to", to]));
    if (rollout === false) return;
    this.put(
      `rollouts/${name}.yaml`,
      stringify({ kind: "Rollout/v1", bundle: name, version, sites: {}, waves: [], ...rollout }),
    );
    await this.commit(`Deploy ${name} ${version}`);
  }

  private async createRepository({ delegation, root }: FleetOptions): Promise<void> {
    const script = `
      git clone -q git/fleet.git fleet
      mkdir private fleet/keys
      for key in ${KEYS.join(" ")}; do ssh-keygen -q -t ed25519 -N '' -C $key -f private/$key; done
      cp private/*.pub fleet/keys
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hub \\
        -addext subjectAltName=DNS:hub.wan.test -keyout private/hub-tls.key -out fleet/hub.crt`;
    await this.machine.inWan("sh", "-ec", script);
    const signed = (...keys: string[]) => ({ keys, threshold: keys.length });
    const source = {
      fleet: "shops",
      keys: Object.fromEntries(KEYS.map((key) => [key, `keys/${key}.pub`])),
      roles: { root: signed("root"), site: signed("site"), assign: signed("hub") },
      hubs: [{ url: "mqtts://hub.wan.test:21444", ca: "hub.crt" }],
      bundles: [
        { pattern: "app-*", ...signed("ada"), epoch: 1, namespaces: ["shop"], kinds: ["*"], ...delegation },
        {
          pattern: "agent",
          ...signed("ada", "bob"),
          epoch: 1,
          namespaces: ["skerry-system"],
          kinds: ["Deployment.apps"],
        },
      ],
    };
    this.put("root.yaml", stringify({ ...source, ...root }));
    await this.skerry("root", "init", "--from", "root.yaml");
    await this.skerry("root", "sign", "--key", this.key("root"));
    await this.commit("Root");
    await this.skerry("publish");
  }

  private async startHub(git: string, { hub, roles = "operator,approver" }: FleetOptions): Promise<void> {
    const config = {
      fleet: "shops",
      dataDir: "hub",
      root: { digest: hash("sha256", readFileSync(join(this.folder, "root/1.json"))) },
      repository: { git },
      poll: "3s",
      assignKey: "private/hub",
      mqtt: { port: 21883 },
      http: { port: 21080 },
      login: { required: false },
      tls: {
        names: ["hub.wan.test"],
        https: { port: 21444 },
        certFile: "fleet/hub.crt",
        keyFile: "private/hub-tls.key",
      },
    };
    this.put("../hub.yaml", stringify({ ...config, ...hub }));
    const { machine } = this;
    const program = join(CHECKOUT, "dist/skerry-hub.js");
    await this.serve("hub", program, "run", "--config", "hub.yaml");
    await eventually(() => this.run("curl", "-fsS", "http://127.0.0.1:21080/readyz"));
    const person = ["--name", "ada", "--role", roles];
    const token = await machine.inWan("node", program, "token", "create", "--config", "hub.yaml", ...person);
    writeFileSync(join(machine.folder, "token"), token, { mode: 0o600 });
  }

  /** Starts a Node.js program in the WAN, which writes to `log/<log>.log`. */
  async serve(log: string, ...args: string[]): Promise<void> {
    await this.machine.inWan("sh", "-c", 'setsid node "$@" >>"log/$0.log" 2>&1 &', log, ...args);
  }

  private async run(...command: string[]): Promise<string> {
    return await this.machine.inWan("env", "-C", this.folder, ...command);
  }
}
