import { execFileSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import type { Registry } from "./registry.ts";

export const CHECKOUT: string = join(import.meta.dirname, "../..");

export interface AgentImage {
  /** Another built checkout. */
  checkout?: string;
  /** The version that the program reports. */
  version?: string;
  /** Changes the files. `app` is the folder that has dist/. */
  edit?: (app: string) => void;
}

/**
 * The built agent, laid out as by Dockerfile.agent and release/image-files.sh. Returns the
 * reference with its digest.
 */
export async function pushAgent(registry: Registry, tag: string, image: AgentImage = {}): Promise<string> {
  return await pushProgram(registry, "agent", tag, image);
}

/** The same for the hub. */
export async function pushHub(registry: Registry, version?: string): Promise<string> {
  return await pushProgram(registry, "hub", version ?? "built", version === undefined ? {} : { version });
}

type Program = "agent" | "hub";

const OF_OTHER_PROGRAMS = { agent: /\/dist\/(?:ui|skerry\.js|skerry-hub\.js)$/, hub: /\/dist\/skerry(?:-agent)?\.js$/ };

async function pushProgram(registry: Registry, name: Program, tag: string, image: AgentImage): Promise<string> {
  const { checkout = CHECKOUT, version, edit } = image;
  const program = await registry.layer((root) => {
    const app = join(root, "app");
    const sqlite = ["package.json", "lib", "prebuilds/linux-x64.node"].map(
      (file) => `node_modules/better-sqlite3/${file}`,
    );
    const filter = (file: string) => !file.endsWith(".map") && !OF_OTHER_PROGRAMS[name].test(file);
    for (const file of ["dist", "package.json", ...sqlite]) {
      cpSync(join(checkout, file), join(app, file), { recursive: true, filter });
    }
    mkdirSync(join(root, "usr/local/bin"), { recursive: true });
    symlinkSync(`/app/dist/skerry-${name}.js`, join(root, `usr/local/bin/skerry-${name}`));
    if (version !== undefined) setVersion(app, version);
    edit?.(app);
  });
  return registry.push(`skerry-${name}:${tag}`, [await registry.sharedLayer(addRuntime), program], {
    ...dockerfileSettings(checkout, name),
    Labels: { tag },
  });
}

function dockerfileSettings(checkout: string, name: Program): object {
  const lines = readFileSync(join(checkout, `Dockerfile.${name}`), "utf8").split("\n");
  const last = (word: string) => lines.findLast((line) => line.startsWith(`${word} `))?.slice(word.length + 1) ?? "";
  return {
    WorkingDir: last("WORKDIR"),
    Env: last("ENV").split(" "),
    User: last("USER"),
    Entrypoint: JSON.parse(last("ENTRYPOINT")),
    Cmd: JSON.parse(last("CMD")),
  };
}

/** In place of the distroless base: Node.js and its libraries. Of busybox, only two commands. */
function addRuntime(root: string): void {
  for (const folder of ["tmp", "usr/bin"]) mkdirSync(join(root, folder), { recursive: true });
  chmodSync(join(root, "tmp"), 0o1777);
  symlinkSync("usr/bin", join(root, "bin"));
  cpSync(process.execPath, join(root, "nodejs/bin/node"));
  const libraries = execFileSync("ldd", [process.execPath], { encoding: "utf8" }).match(/\/\S+/g) ?? [];
  // The image has no ld.so.cache, so the libraries go where the loader looks by itself.
  for (const library of libraries) {
    const path = library.includes("/ld-linux") ? library : join("usr/lib", basename(library));
    cpSync(realpathSync(library), join(root, path));
  }
  cpSync("/bin/busybox", join(root, "usr/bin/busybox"));
  for (const name of ["sh", "env"]) symlinkSync("busybox", join(root, "usr/bin", name));
}

function setVersion(app: string, version: string): void {
  const built = (JSON.parse(readFileSync(join(app, "package.json"), "utf8")) as { version: string }).version;
  const constant = new RegExp(`(?<=\\bVERSION\\d*=)"${built}"`);
  const files = globSync(join(app, "dist/*.js")).filter((file) => constant.test(readFileSync(file, "utf8")));
  if (files.length === 0) throw new Error(`no file in dist/ sets VERSION to ${built}`);
  for (const file of files) writeFileSync(file, readFileSync(file, "utf8").replace(constant, `"${version}"`));
}
