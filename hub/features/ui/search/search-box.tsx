import { useEffect, useRef, useState } from "preact/hooks";
import { Badge } from "../parts/icon.tsx";
import { navigate } from "../state/router.ts";
import { useSearchResults } from "./search-results.ts";

/** Finds sites, bundles, rollouts and commits. The key `/` moves the focus to it on every page. */
export function SearchBox() {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState("");
  const [hasFocus, setHasFocus] = useState(false);
  const [chosen, setChosen] = useState(0);
  const [hasEntered, setHasEntered] = useState(false);
  const found = useSearchResults(hasFocus ? text.trim() : "");
  const results = found?.results ?? [];
  const active = Math.min(chosen, results.length - 1);
  useEffect(() => {
    const focusOnSlash = (event: KeyboardEvent): void => {
      const isTyping = event.target instanceof Element && event.target.closest("input, select, dialog") !== null;
      if (event.key !== "/" || event.ctrlKey || event.metaKey || event.altKey || isTyping) return;
      event.preventDefault();
      input.current?.focus();
    };
    addEventListener("keydown", focusOnSlash);
    return () => removeEventListener("keydown", focusOnSlash);
  }, []);
  const leave = (href?: string): void => {
    setText("");
    input.current?.blur();
    if (href !== undefined) navigate(href);
  };
  // A quick person presses Enter before the results have arrived.
  useEffect(() => {
    if (!hasEntered || found === null) return;
    setHasEntered(false);
    if (results.length > 0) leave(results[active]?.href);
  });
  const onKeyDown = (event: KeyboardEvent): void => {
    const move = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (move !== undefined && results.length > 0) setChosen((active + move + results.length) % results.length);
    else if (event.key === "Enter") setHasEntered(true);
    else if (event.key === "Escape") leave();
    else return;
    event.preventDefault();
  };
  return (
    <div class="search" role="search">
      <input
        ref={input}
        role="combobox"
        aria-label="Search sites, bundles and commits"
        aria-keyshortcuts="/"
        aria-autocomplete="list"
        aria-controls="search-results"
        aria-expanded={results.length > 0}
        aria-activedescendant={results.length > 0 ? `search-result-${active}` : undefined}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        placeholder="Search sites, bundles, commits"
        value={text}
        onInput={({ currentTarget }) => {
          setText(currentTarget.value);
          setChosen(0);
          setHasEntered(false);
        }}
        onFocus={() => setHasFocus(true)}
        onBlur={() => setHasFocus(false)}
        onKeyDown={onKeyDown}
      />
      <kbd aria-hidden="true">/</kbd>
      <ul id="search-results" class="search-results" role="listbox" aria-label="Results" hidden={results.length === 0}>
        {results.map(({ kind, name, detail, state, href }, index) => (
          <li
            key={href}
            id={`search-result-${index}`}
            role="option"
            aria-selected={index === active}
            // The field must keep the focus, or the list would close before the click.
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => leave(href)}
          >
            <span class="search-kind">{kind}</span>
            <span class="search-name">
              <b>{name}</b> {detail}
            </span>
            {state !== undefined && <Badge sign={state} />}
          </li>
        ))}
        {found?.failure !== undefined && results.length > 0 && (
          <li role="option" aria-selected={false} aria-disabled>
            {found.failure} Some results are missing.
          </li>
        )}
      </ul>
      <div role="status">
        {hasFocus && text.trim() !== "" && results.length === 0 && (
          <p class="search-results search-nothing">
            {found === null ? "Searching…" : (found.failure ?? "No site, bundle, rollout or commit matches.")}
          </p>
        )}
      </div>
    </div>
  );
}
