import { computed, signal } from "@preact/signals";

/** Pages keep their state in the query string, so a shared link shows the same view. */
const place = signal(readLocation());

/** Holds the segments of the path, such as `["sites", "s-2"]`. It is empty for the start page. */
export const path = computed(() => place.value.pathname.split("/").filter(Boolean).map(decode));
const query = computed(() => new URLSearchParams(place.value.search));

/** The web UI handles paths that begin with these segments. The hub serves all other paths. */
const OWN = new Set(["", "applications", "commits", "rollouts", "sites", "bundles", "events", "audit"]);

/** Names the section that a link has led to, or is empty for the top of a page. */
let destination: string | null = location.hash.slice(1) || null;

/** Remembers how far each address was scrolled. The browser would restore that before it loads. */
const positions = new Map<string, number>();
/** The page scrolls here once it is long enough, unless the person acts first. */
let wantedPosition: number | undefined;

export function queryValue(name: string): string | null {
  return query.value.get(name);
}

/** Pass `replace` while a text is being typed, so that each key does not add a history entry. */
export function setQuery(changes: Readonly<Record<string, string | null>>, how: "push" | "replace" = "push"): void {
  const next = hrefWith(changes);
  if (next !== `${location.pathname}${location.search}`) history[`${how}State`](null, "", next);
  place.value = readLocation();
}

/** Returns the address of the current page with these query parameters changed. */
export function hrefWith(changes: Readonly<Record<string, string | null>>): string {
  const next = new URLSearchParams(query.value);
  for (const [name, value] of Object.entries(changes)) {
    if (value === null) next.delete(name);
    else next.set(name, value);
  }
  return `${place.value.pathname}${next.size === 0 ? "" : `?${next}`}`;
}

/** Follows links between pages without a reload. */
export function startRouter(): void {
  addEventListener("popstate", () => {
    wantedPosition = positions.get(location.href);
    place.value = readLocation();
  });
  addEventListener("scroll", () => positions.set(location.href, scrollY));
  for (const type of ["wheel", "pointerdown", "keydown"]) addEventListener(type, () => (wantedPosition = undefined));
  document.addEventListener("click", (event) => {
    const link = event.target instanceof Element ? event.target.closest("a[href]") : null;
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
    if (link === null || !isPlain || event.defaultPrevented) return;
    // Links on the map are SVG elements, which lack the URL properties of HTML links.
    const to = new URL(link.getAttribute("href") ?? "", location.href);
    if (to.origin !== location.origin || !OWN.has(to.pathname.split("/")[1] ?? "")) return;
    if (to.pathname === location.pathname && to.search === location.search && to.hash !== "") return;
    event.preventDefault();
    navigate(to.href);
  });
}

export function navigate(href: string): void {
  const to = new URL(href, location.href);
  const isSamePage = to.pathname === location.pathname;
  positions.set(location.href, scrollY);
  history.pushState(null, "", to);
  place.value = readLocation();
  if (!isSamePage || to.hash !== "") destination = to.hash.slice(1);
}

/**
 * Call this whenever more of the page has loaded. It moves the focus, so that a screen reader
 * announces where it is, or scrolls to where the person has left the page.
 */
export function arrive(): void {
  if (wantedPosition !== undefined) scrollTo(0, wantedPosition);
  if (Math.abs(scrollY - (wantedPosition ?? 0)) < 1) wantedPosition = undefined;
  const id = destination;
  if (id === null) return;
  destination = null;
  const target = id === "" ? document.querySelector<HTMLElement>("h1") : document.getElementById(id);
  if (id === "") scrollTo(0, 0);
  else target?.scrollIntoView();
  // A person may have begun the next search while the page was loading.
  if (!(document.activeElement instanceof HTMLInputElement)) target?.focus({ preventScroll: true });
}

function readLocation(): { pathname: string; search: string } {
  // People have saved links from the time when the start page had the list of sites.
  if (location.pathname === "/" && /[?&](find|is|area)=/.test(location.search))
    history.replaceState(null, "", `/sites${location.search}`);
  // Saved links may also name the lists of rollouts and of bundles.
  if (/^\/(?:rollouts|bundles)\/?$/.test(location.pathname)) history.replaceState(null, "", "/applications");
  return { pathname: location.pathname, search: location.search };
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
