import { hash } from "node:crypto";
import { runningProblem } from "../../shared/contract/messages/blocked.ts";
import { describeProblem } from "../../shared/contract/messages/report.ts";
import { formatDuration } from "../../shared/format-duration.ts";
import { listFirst } from "../../shared/list-first.ts";
import { SCRIPT } from "./page-script.ts";
import { STYLE } from "./page-style.ts";
import { conditionOf, type Fact, hasRolledBack, headlineOf, plainFacts } from "./plain-facts.ts";
import { type BundleStatus, printable, type Status, updateName } from "./status.ts";
import { bundleRows, type Row, refusalRows, siteRows, timeOf, waitingRows, whyNoVersion } from "./text.ts";

/**
 * Renders the site page. The page loads nothing from elsewhere, and needs JavaScript only to
 * refresh itself. `failure` says why the last form had no effect.
 */
export function renderPage(status: Status, failure?: string): string {
  const title = `${status.name ?? status.site}: ${headlineOf(status).text}`;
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
${failure === undefined ? "" : `<p class="bad" role="alert">Nothing was changed: ${escaped(failure)}</p>`}
<div id="known">
${siteFacts(status)}
${status.joining === undefined ? section("hold", "Postpone updates", holdForm(status)) : ""}
${status.joining === undefined ? technicalDetails(status) : ""}
</div>
<div id="silent" hidden>${silence(status)}</div>
</main>
<script>${SCRIPT}</script>
</body>
</html>
`;
}

/**
 * Allows the page's own script and style by their hashes. A nonce would differ in each copy that
 * the script fetches, and the browser would refuse the style of that copy.
 */
export function pagePolicy(): string {
  const [style, script] = [STYLE, SCRIPT].map((text) => `'sha256-${hash("sha256", text, "base64")}'`);
  return `default-src 'none'; style-src ${style}; script-src ${script}; connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'`;
}

function siteFacts(status: Status): string {
  const { joining, held, waiting = [] } = status;
  // This value tells the script which form the page has, so that it can reload the page when that
  // changes.
  const form = joining !== undefined ? "none" : held === null ? "no" : (held.byLease ?? "yes");
  const updates = waiting.map((update) =>
    update.kind === undefined
      ? card(update.bundle, update.version, "", waitingRows(update))
      : card(
          updateName(update).replace(/^./, (first) => first.toUpperCase()),
          "",
          "",
          waitingRows(update),
        ),
  );
  return `<div id="facts" data-held="${form}">
${header(status, headlineOf(status))}
<p class="soft">As of ${withTimes(timeOf(status))}</p>
${joining === undefined ? summary(status) : ""}
${updates.length === 0 ? "" : section("waiting", "Waiting to start", updates.join("\n"))}
${joining === undefined ? applicationsSection(status) : section("site", "Machine", list(siteRows(status)))}
</div>`;
}

const MARK = { good: "✓", moving: "→", held: "‖", warn: "!", bad: "✕" } as const;

function header({ name, site }: Status, { tone, text }: Fact): string {
  return `<header>
<p class="site">${escaped(name ?? site)}${name === undefined ? "" : ` <span class="soft">${escaped(site)}</span>`}</p>
<h1 class="${tone}">${mark(tone)}<span>${withTimes(text)}</span></h1>
</header>`;
}

function mark(tone: Fact["tone"]): string {
  return `<span class="mark ${tone}" aria-hidden="true">${MARK[tone]}</span>`;
}

/** The script shows this in place of everything else while the agent does not answer. */
function silence(status: Status): string {
  return `${header(status, { tone: "bad", text: "The agent does not answer" })}
<p>So this page cannot say whether the applications work. They keep running without the agent.</p>
${helpDesk(status, ["The page of the agent does not answer."], "silent-help")}`;
}

/** Shows the three facts, and what to tell the help desk unless all is well. */
function summary(status: Status): string {
  const facts: Fact[] = Object.values(plainFacts(status));
  const items = facts.map(({ tone, text }) => `<li>${mark(tone)}<span>${withTimes(text)}.</span></li>`);
  const trouble = facts.filter(({ tone }) => tone !== "good").map(({ text }) => `${text}.`);
  const help = trouble.length === 0 ? "" : helpDesk(status, [...trouble, ...detailsForHelpDesk(status)], "help");
  return `<ul class="summary">${items.join("")}</ul>\n${help}`;
}

function detailsForHelpDesk({ hub, problem, bundles }: Status): string[] {
  const installed = bundles.flatMap(({ bundle, version }) => (version === null ? [] : `${bundle} ${version}`));
  const lines: string[] = [];
  if (problem !== undefined) lines.push(`The agent ${describeProblem(problem)}.`);
  if (hub?.problem !== undefined) lines.push(`The last attempt to connect has failed: ${hub.problem}.`);
  if (installed.length > 0) lines.push(`This site has ${listFirst(installed, MAX_READ_OUT)}.`);
  return lines;
}

/** Nobody wants to read more applications than this over the phone. */
const MAX_READ_OUT = 3;

function helpDesk({ name, site }: Status, lines: readonly string[], id: string): string {
  const all = [`This is ${name === undefined ? "" : `${name}, `}site ${site}.`, ...lines];
  const items = all.map((line) => `<li>${withTimes(line)}</li>`);
  return section(id, "If you call the help desk, say", `<ol>${items.join("")}</ol>`);
}

/** These rows say whether something is wrong. The other rows are only in the technical details. */
const TROUBLE: ReadonlySet<string> = new Set([
  "desired",
  "problem",
  "waiting",
  "to agree",
  "images",
  "last crash",
  "scaled",
  "lost",
]);

function applicationsSection(status: Status): string {
  const cards = status.bundles.map((bundle) => {
    const { version, since } = bundle;
    const rows = troubleRows(bundle, status);
    if (version === null) return card(bundle.bundle, whyNoVersion(bundle), "", rows);
    const { tone, text } = conditionOf(bundle);
    const label = ` <span class="state ${tone}">${text}</span>`;
    return card(bundle.bundle, version, label, since === null ? rows : [["installed", since], ...rows]);
  });
  return section("bundles", "Installed", cards.join("\n") || '<p class="soft">None yet.</p>');
}

function troubleRows(bundle: BundleStatus, { waiting = [] }: Status): Row[] {
  const { blocked, ...running } = { ...bundle, wanted: null, waitingOn: runningProblem(bundle) };
  const isTrouble = ([label]: Row): boolean => TROUBLE.has(label);
  if (hasRolledBack(bundle)) {
    const update: Row = ["update", `${bundle.wanted ?? "A change"} has failed here, and was rolled back`];
    return [...bundleRows(running).filter(isTrouble), update];
  }
  // The section above already says why an update waits.
  const isExplained = waiting.some((update) => update.bundle === bundle.bundle) && blocked?.reason === "held";
  return bundleRows(isExplained ? running : bundle).filter(isTrouble);
}

function technicalDetails(status: Status): string {
  const { bundles, fleet, site } = status;
  // A source can offer bundles that were never meant for this site.
  const refusals = status.refusals.filter(
    ({ bundle, code }) => code !== "scope" || bundles.some((known) => known.bundle === bundle),
  );
  const cards = bundles.map((bundle) =>
    card(bundle.bundle, bundle.version ?? whyNoVersion(bundle), "", bundleRows(bundle)),
  );
  return `<details><summary>Technical details</summary><div id="details">
${section("site", "Site", list([["site", `${site} (fleet ${fleet})`], ...siteRows(status)]))}
${cards.length === 0 ? "" : section("versions", "Bundles", cards.join("\n"))}
${refusals.length === 0 ? "" : section("refused", "Refused", list(refusalRows({ ...status, refusals })))}
</div></details>`;
}

function section(id: string, title: string, content: string): string {
  return `<section aria-labelledby="${id}">
<h2 id="${id}">${title}</h2>
${content}
</section>`;
}

/** `label` is HTML. */
function card(bundle: string, version: string, label: string, rows: readonly Row[]): string {
  return `<article><h3>${escaped(bundle)} <span>${escaped(version)}</span>${label}</h3>${list(rows)}</article>`;
}

function holdForm({ held, owner }: Status): string {
  if (held !== null) return releaseForm(held);
  const durations = HOLD_TIMES.map(([value, label]) => `<option value="${value}">${label}</option>`).join("");
  const stopped = owner === undefined ? "no new version starts" : "no new version, restart or action starts";
  return `<p class="soft">During a hold ${stopped}. What runs is still watched and repaired.</p>
<form method="post" action="/hold">
<label>Reason<input name="reason" maxlength="120" autocomplete="off"></label>
<label>Duration<select name="for">${durations}</select></label>
<button>Hold updates</button>
</form>`;
}

const BY_LEASE = {
  only: "A program in the cluster has asked for this hold, and only that program can end it early.",
  also: "A program in the cluster has asked for a hold too. That hold stays if you end the others.",
} as const;

function releaseForm({ words, heldForSeconds, leftSeconds, byLease }: NonNullable<Status["held"]>): string {
  const openEnd = byLease === undefined ? "lasts until you end it" : "has no set end";
  const end = leftSeconds === null ? openEnd : `ends in ${formatDuration(leftSeconds)} at the latest`;
  const parts = [
    `<p>Updates have been on hold for ${formatDuration(heldForSeconds)}: ${escaped(words)}. The hold ${end}.</p>`,
  ];
  if (byLease !== undefined) parts.push(`<p>${BY_LEASE[byLease]}</p>`);
  const label = byLease === undefined ? "End the hold" : "End the other holds";
  if (byLease !== "only") parts.push(`<form method="post" action="/release"><button>${label}</button></form>`);
  return parts.join("\n");
}

const HOLD_TIMES = [
  ["1h", "1 hour"],
  ["2h", "2 hours"],
  ["4h", "4 hours"],
  ["8h", "8 hours"],
  ["24h", "1 day"],
  ["", "until released"],
] as const;

function list(rows: readonly Row[]): string {
  const items = rows.map(([label, text]) => `<div><dt>${withTimes(label)}</dt><dd>${withTimes(text)}</dd></div>`);
  return rows.length === 0 ? "" : `<dl>${items.join("")}</dl>`;
}

/** Escapes a text, and marks its times for the script. Without JavaScript, they stay in UTC. */
function withTimes(text: string): string {
  return escaped(text).replaceAll(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, '<time datetime="$&">$&</time>');
}

function escaped(text: string): string {
  return printable(text).replaceAll(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
}
