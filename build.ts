/**
 * `node build.ts [agent|hub]`: bundles the programs and the web page into `dist/`, or only what the
 * image of one program needs. Native packages stay outside: they come from node_modules.
 */
import { chmodSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { join } from "node:path";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { licensesOf, packagesOf } from "./release/bundled-packages.ts";

const [only] = process.argv.slice(2);

// Given, the same sources build to the same bytes (https://reproducible-builds.org/specs/source-date-epoch/).
const epoch = process.env["SOURCE_DATE_EPOCH"];
const builtAt = epoch === undefined ? Date.now() : Number(epoch) * 1000;

/**
 * Node's own modules without their ES facade: that reads every export once, and `node:http` then
 * loads fetch, WebSocket and HTTP/2, which the programs do not use. Parts of mqtt.js are left out:
 * its own connections, and code for browsers. So are the worker threads of pino.
 */
const lean: Plugin = {
  name: "lean",
  setup(building) {
    const builtins = new Set(builtinModules.flatMap((name) => [name, `node:${name}`]));
    building.onResolve({ filter: /./ }, ({ path, importer, kind, namespace }) => {
      if (path === "readable-stream") return { path: "node:stream", namespace: "builtin" };
      if (path === "thread-stream") return { path, namespace: "left-out" };
      const isOfMqtt = /node_modules\/mqtt\//.test(importer);
      if (isOfMqtt && ["ws", "socks", "worker-timers"].includes(path)) return { path, namespace: "left-out" };
      if (!builtins.has(path)) return undefined;
      return { path, namespace: kind === "import-statement" && namespace === "file" ? "imported" : "builtin" };
    });
    // Each import of CommonJS makes a getter for each of its exports. This way they are made once.
    building.onLoad({ filter: /./, namespace: "imported" }, ({ path }) => ({
      contents: `export * from "${path}"; export default process.getBuiltinModule("${path}");`,
    }));
    building.onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
    building.onLoad({ filter: /./, namespace: "left-out" }, () => ({ contents: "module.exports = {};" }));
  },
};

const servers = {
  ...(only !== "hub" && { "skerry-agent": "agent/start.ts" }),
  ...(only !== "agent" && { "skerry-hub": "hub/main.ts" }),
};
const cli = only === undefined ? { skerry: "cli/main.ts" } : {};

const programs: BuildOptions = {
  entryPoints: { ...servers, "skerry-git": "shared/source/git-child.ts" },
  outdir: "dist",
  bundle: true,
  platform: "node",
  target: "node22",
  format: "esm",
  // What is loaded lazily (the Kubernetes client, 18 MB of it) stays in files of its own.
  splitting: true,
  external: ["better-sqlite3"],
  plugins: [lean],
  // The text of a program stays in memory as long as it runs. Names are kept: a stack is for people.
  minifyWhitespace: true,
  minifySyntax: true,
  // Packages that are still CommonJS ask for Node's own modules by `require`.
  banner: {
    js: '#!/usr/bin/env node\nimport { createRequire } from "node:module";\nconst require = createRequire(import.meta.url);',
  },
  define: {
    // For a site that is a time that has passed.
    SKERRY_BUILT_AT: JSON.stringify(new Date(builtAt).toISOString()),
    // The image that `skerry-agent install` installs. Only a release has one.
    SKERRY_AGENT_IMAGE: JSON.stringify(process.env["SKERRY_AGENT_IMAGE"]) ?? "undefined",
  },
  sourcemap: "linked",
  metafile: true,
  logLevel: "warning",
};

const page: BuildOptions = {
  entryPoints: ["hub/ui/app.tsx", "hub/ui/app.css"],
  outdir: "dist/ui",
  bundle: true,
  // What few pages need, such as plots, is loaded by these.
  splitting: true,
  minify: true,
  format: "esm",
  target: "es2022",
  jsx: "automatic",
  jsxImportSource: "preact",
  sourcemap: "linked",
  metafile: true,
  logLevel: "warning",
};

const builds = await Promise.all([
  build(programs),
  // Each command of `skerry` is loaded on its own. In one build with the agent and the hub, that
  // would cut the code that they share with it into many small files.
  ...(only === undefined ? [build({ ...programs, entryPoints: cli })] : []),
  ...(only === "agent" ? [] : [build(page)]),
]);
// npm does this only once, when it installs the commands from this checkout.
for (const name of Object.keys({ ...servers, ...cli })) chmodSync(`dist/${name}.js`, 0o755);
const files = builds.flatMap(({ metafile }) => Object.keys(metafile?.inputs ?? {}));
writeFileSync("dist/licenses.txt", licensesOf(packagesOf(files)));
// At the end, because a program may start while this runs.
const built = new Set(["dist/licenses.txt", ...builds.flatMap(({ metafile }) => Object.keys(metafile?.outputs ?? {}))]);
for (const entry of readdirSync("dist", { recursive: true, withFileTypes: true })) {
  const file = join(entry.parentPath, entry.name);
  if (entry.isFile() && !built.has(file)) rmSync(file);
}
