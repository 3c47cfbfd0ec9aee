import { hash } from "node:crypto";
import { formatDuration } from "../../shared/format-duration.ts";
import { STYLE } from "./page-style.ts";
import { type BundleStatus, headlineOf, printable, type Status } from "./status.ts";
import { bundleRows, refusalRows, siteRows, timeOf } from "./text.ts";

/**
 * Renders the site page. The page loads nothing from elsewhere, and needs JavaScript only to
 * refresh itself. `token` protects the form against cross-site requests.
 */
export function renderPage(status: Status, token: string): string {
  const title = `${status.site}: ${headlineOf(status).text}`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escaped(title)}</title>
<style>${STYLE}</style>
</head>
<body>
<main>
${siteFacts(status)}
${status.joining === undefined ? holdSection(status, token) : ""}
</main>
<script>${SCRIPT}</script>
</body>
</html>
`;
}

/** Replaces the facts every few seconds, but not the form with its unsent text. */
const SCRIPT = `
const refresh = async () => {
  if (document.hidden) return;
  const facts = document.getElementById("facts");
  try {
    const answer = await fetch("/", { headers: { accept: "text/html" } });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const fresh = page.getElementById("facts");
    if (!answer.ok || fresh === null) throw new Error();
    if (fresh.innerHTML !== facts.innerHTML) facts.replaceWith(fresh);
    if (fresh.dataset.held !== facts.dataset.held) location.reload();
    document.title = page.title;
  } catch {
    facts.querySelector("#asof").textContent = "The agent does not answer. This page may be out of date.";
  }
};
setInterval(refresh, 5000);
document.addEventListener("visibilitychange", refresh);
`;

/**
 * Allows the page's own script and style by their hashes. A nonce would differ in each copy that
 * the script fetches, and the browser would refuse the style of that copy.
 */
export function pagePolicy(): string {
  const [style, script] = [STYLE, SCRIPT].map((text) => `'sha256-${hash("sha256", text, "base64")}'`);
  return `default-src 'none'; style-src ${style}; script-src ${script}; connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'`;
}

function siteFacts(status: Status): string {
  const { tone, text } = headlineOf(status);
  const { joining, bundles, refusals, held } = status;
  // This value tells the script which form the page has, so that it can reload the page when that
  // changes.
  const form = joining !== undefined ? "none" : held === null ? "no" : "yes";
  return `<div id="facts" data-held="${form}">
<header>
<p class="site">${escaped(status.site)} <span class="soft">fleet ${escaped(status.fleet)}</span></p>
<h1 class="${tone}"><span class="mark" aria-hidden="true">${MARK[tone]}</span>${escaped(text)}</h1>
<p class="soft" id="asof">As of ${escaped(timeOf(status))}</p>
</header>
${joining === undefined ? bundlesSection(bundles) : ""}
<section aria-labelledby="site">
<h2 id="site">Site</h2>
${list(siteRows(status))}
</section>
${refusals.length === 0 ? "" : `<section aria-labelledby="refused"><h2 id="refused">Refused</h2>${list(refusalRows(status))}</section>`}
</div>`;
}

const MARK = { good: "✓", moving: "→", held: "‖", warn: "!", bad: "✕" } as const;

function bundlesSection(bundles: Status["bundles"]): string {
  return `<section aria-labelledby="bundles">
<h2 id="bundles">Bundles</h2>
${bundles.length === 0 ? '<p class="soft">None yet.</p>' : bundles.map(bundleCard).join("\n")}
</section>`;
}

function bundleCard(bundle: BundleStatus): string {
  const { version, state, since } = bundle;
  const stateLabel = state === "absent" ? "" : ` <span class="state ${state}">${state}</span>`;
  return `<article><h3>${escaped(bundle.bundle)} <span>${escaped(version ?? "not installed")}</span>${stateLabel}</h3>
${list([...(since === null ? [] : [["since", since] as const]), ...bundleRows(bundle)])}</article>`;
}

function holdSection(status: Status, token: string): string {
  return `<section aria-labelledby="hold">
<h2 id="hold">Postpone updates</h2>
${holdForm(status, token)}
</section>`;
}

function holdForm({ held }: Status, token: string): string {
  const hidden = `<input type="hidden" name="token" value="${token}">`;
  if (held !== null) {
    return `<p>Updates have been on hold for ${formatDuration(held.heldForSeconds)}. The hold ends in ${formatDuration(held.leftSeconds)} at the latest.</p>
<form method="post" action="/release">${hidden}<button>End the hold</button></form>`;
  }
  const durations = HOLD_TIMES.map(([value, label]) => `<option value="${value}">${label}</option>`).join("");
  return `<p class="soft">During a hold no new version starts. What runs is still watched and repaired.</p>
<form method="post" action="/hold">${hidden}
<label>Reason<input name="reason" maxlength="120" autocomplete="off"></label>
<label>Duration<select name="for">${durations}</select></label>
<button>Hold updates</button>
</form>`;
}

const HOLD_TIMES = [
  ["1h", "1 hour"],
  ["2h", "2 hours"],
  ["4h", "4 hours"],
  ["8h", "8 hours"],
  ["24h", "1 day"],
  ["", "until released"],
] as const;

function list(rows: readonly (readonly [label: string, text: string])[]): string {
  return `<dl>${rows.map(([label, text]) => `<div><dt>${escaped(label)}</dt><dd>${escaped(text)}</dd></div>`).join("")}</dl>`;
}

function escaped(text: string): string {
  return printable(text).replaceAll(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
}
