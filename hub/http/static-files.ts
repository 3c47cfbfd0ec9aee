import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";

/** Holds a file of the web UI, which is read once at the start. */
export interface StaticFile {
  /** A trailing `*` matches all paths below. */
  path: string;
  type: string;
  body: string | Uint8Array<ArrayBuffer>;
}

/** All these paths get the same HTML. The code of the web UI shows the page for the address. */
const PAGES = ["/", "/applications", "/commits/*", "/rollouts/*", "/sites/*", "/bundles/*", "/events", "/audit"];

/**
 * `folder` contains the built `app.js` and `app.css`, and the scripts and fonts they load. Throws
 * `config` if they are missing.
 */
export function staticFiles(folder: string): StaticFile[] {
  const script = (name: string): StaticFile => {
    return { path: `/${name}`, type: "text/javascript; charset=utf-8", body: readBuiltFile(folder, name) };
  };
  return [
    ...PAGES.map((path) => ({ path, type: "text/html; charset=utf-8", body: INDEX })),
    { path: "/icon.svg", type: "image/svg+xml", body: ICON },
    script("app.js"),
    { path: "/app.css", type: "text/css; charset=utf-8", body: readBuiltFile(folder, "app.css") },
    ...readdirSync(folder)
      .filter((name) => name.endsWith(".js") && name !== "app.js")
      .map(script),
    ...readdirSync(folder)
      .filter((name) => name.endsWith(".woff2"))
      .map((name) => ({ path: `/${name}`, type: "font/woff2", body: readFileSync(join(folder, name)) })),
  ];
}

function readBuiltFile(folder: string, file: string): string {
  const path = join(folder, file);
  try {
    return readFileSync(path, "utf8");
  } catch (cause) {
    throw new AppError("config", "the built web page is missing", { where: path, cause, fix: "run `npm run build`" });
  }
}

const INDEX = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Skerry</title>
<link rel="icon" href="/icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="/app.css">
<script type="module" src="/app.js"></script>
</head>
<body>
<div id="app"></div>
<noscript>This page needs JavaScript. The same data is at /api/v1/fleet.</noscript>
</body>
</html>
`;

const ICON = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
<rect width="32" height="32" rx="7" fill="#0b4f6c"/>
<path d="M7 20 13 9l4 5 3-3 5 9z" fill="#fff"/>
<path d="M4 24q3-3 6 0t6 0 6 0 6 0" fill="none" stroke="#7fd1e8" stroke-width="2.2" stroke-linecap="round"/>
</svg>
`;
