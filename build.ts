/**
 * `node build.ts [agent|hub]` bundles the programs and the web UI into `dist/`. With an argument,
 * it builds only what the image of that program needs. Native packages are not bundled, and are
 * loaded from node_modules.
 */
import { chmodSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { join, normalize } from "node:path";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { licensesOf, packagesOf } from "./release/bundled-packages.ts";

const [only] = process.argv.slice(2);

// If this variable is set, the same sources always build to the same bytes. See
// https://reproducible-builds.org/specs/source-date-epoch/.
const epoch = process.env["SOURCE_DATE_EPOCH"];
const builtAt = epoch === undefined ? Date.now() : Number(epoch) * 1000;

/**
 * This plugin keeps unused code out of memory. It loads Node's built-in modules without their ES
 * module facade, because the facade reads every export, which makes `node:http` load fetch,
 * WebSocket and HTTP/2. It also leaves out pino's worker threads, and the parts of mqtt.js that
 * open connections or serve only browsers or MQTT 5. The optional native addons of ssh2 fail to
 * load, so ssh2 uses Node's own cryptography.
 */
const lean: Plugin = {
  name: "lean",
  setup(building) {
    const builtins = new Set(builtinModules.flatMap((name) => [name, `node:${name}`]));
    building.onResolve({ filter: /./ }, ({ path, importer, kind, namespace }) => {
      if (path === "readable-stream") return { path: "node:stream", namespace: "builtin" };
      if (path === "thread-stream") return { path, namespace: "left-out" };
      if (path === "cpu-features" || path.endsWith("/sshcrypto.node")) return { path, namespace: "missing" };
      const isOfMqtt = /node_modules\/mqtt\//.test(importer);
      if (isOfMqtt && ["ws", "socks", "worker-timers", "lru-cache"].includes(path))
        return { path, namespace: "left-out" };
      if (!builtins.has(path)) return undefined;
      // A bundled `import()` of such a module would have only a default export.
      if (kind === "dynamic-import") return { path, external: true };
      return { path, namespace: kind === "import-statement" && namespace === "file" ? "imported" : "builtin" };
    });
    // Each import of a CommonJS module creates a getter for every export. With this ES module in
    // between, the getters are created only once.
    building.onLoad({ filter: /./, namespace: "imported" }, ({ path }) => ({
      contents: `export * from "${path}"; export default process.getBuiltinModule("${path}");`,
    }));
    building.onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
    building.onLoad({ filter: /./, namespace: "left-out" }, () => ({ contents: "module.exports = {};" }));
    building.onLoad({ filter: /./, namespace: "missing" }, () => ({ contents: 'throw new Error("not bundled");' }));
  },
};

const servers = {
  ...(only !== "hub" && { "skerry-agent": "agent/start.ts" }),
  ...(only !== "agent" && { "skerry-hub": "hub/start.ts" }),
};
/** The program of the Pod that deletes images. */
const cleanup = only === "hub" ? {} : { "skerry-cleanup": "agent/features/images/cleanup/main.ts" };
const cli = only === undefined ? { skerry: "cli/main.ts" } : {};

const programs: BuildOptions = {
  outdir: "dist",
  bundle: true,
  platform: "node",
  target: "node26",
  format: "esm",
  // Code that is loaded lazily, such as the 18 MB Kubernetes client, stays in separate files.
  splitting: true,
  external: ["better-sqlite3"],
  plugins: [lean],
  // A program's source text stays in memory while it runs, so it is minified. Identifiers are kept,
  // because people have to read stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  // CommonJS packages load Node's built-in modules with `require`, which an ES module lacks.
  banner: {
    js: '#!/usr/bin/env node\nimport { createRequire } from "node:module";\nconst require = createRequire(import.meta.url);',
  },
  define: {
    // A clock that shows a time before the build is certainly wrong.
    SKERRY_BUILT_AT: JSON.stringify(new Date(builtAt).toISOString()),
    // `skerry-agent install` installs this image. Only a release build sets it.
    SKERRY_AGENT_IMAGE: JSON.stringify(process.env["SKERRY_AGENT_IMAGE"]) ?? "undefined",
  },
  sourcemap: "linked",
  metafile: true,
  logLevel: "warning",
};

const page: BuildOptions = {
  entryPoints: ["hub/features/ui/app.tsx", "hub/features/ui/app.css"],
  outdir: "dist/ui",
  bundle: true,
  // Code that few pages need, such as plots, is loaded only by those pages.
  splitting: true,
  minify: true,
  format: "esm",
  target: "es2022",
  loader: { ".woff2": "file" },
  jsx: "automatic",
  jsxImportSource: "preact",
  sourcemap: "linked",
  metafile: true,
  logLevel: "warning",
};

// Unlike a module, a classic script needs no further file, and runs in every shared worker.
const pageWorker: BuildOptions = {
  ...page,
  entryPoints: ["hub/features/ui/stream-worker.ts"],
  splitting: false,
  format: "iife",
};

const builds = await Promise.all([
  // If the programs were built together, the code that they share would be split into many small
  // files, and each file costs memory and time at the start.
  ...Object.entries({ ...servers, ...cli, ...cleanup, "skerry-git": "shared/source/git-child.ts" }).map(
    ([name, file]) => build({ ...programs, entryPoints: { [name]: file } }),
  ),
  ...(only === "agent" ? [] : [build(page), build(pageWorker)]),
]);
// npm makes these files executable only once, when it installs the commands from this checkout.
for (const name of Object.keys({ ...servers, ...cli })) chmodSync(`dist/${name}.js`, 0o755);
const files = builds.flatMap(({ metafile }) => Object.keys(metafile?.inputs ?? {}));
writeFileSync("dist/licenses.txt", licensesOf(packagesOf(files)));
// Old files are removed only at the end, because a program may start during the build.
const outputs = ["dist/licenses.txt", ...builds.flatMap(({ metafile }) => Object.keys(metafile?.outputs ?? {}))];
// esbuild writes `/` in paths on Windows too.
const built = new Set(outputs.map((file) => normalize(file)));
for (const entry of readdirSync("dist", { recursive: true, withFileTypes: true })) {
  const file = join(entry.parentPath, entry.name);
  if (entry.isFile() && !built.has(file)) rmSync(file);
}
