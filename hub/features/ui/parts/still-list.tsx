import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { actionsDone } from "../state/hub-answer.ts";
import { queryValue } from "../state/router.ts";

/** A list that nobody touches follows the fleet, as on a screen at a wall. */
function isBeingRead(): boolean {
  const isLaterPage = (queryValue("from") ?? queryValue("before")) !== null;
  return (
    isLaterPage ||
    scrollY > 0 ||
    document.querySelector(":is(tbody, .events):is(:hover, :focus-within, :has(:checked))") !== null
  );
}

/**
 * Keeps the rows of a list in their places while a person reads them, and updates only their
 * content. `asked` says what the rows are an answer to. The button shows the present list.
 */
export function useStillRows<Row>(
  asked: string,
  rows: readonly Row[],
  idOf: (row: Row) => string | number,
): [rows: readonly Row[], button: ComponentChildren] {
  // After an action, the rows that no longer match would show what was true before it.
  const query = `${actionsDone.value} ${asked}`;
  const shown = useRef({ query, rows });
  const [, redraw] = useState({});
  const present = new Map(rows.map((row) => [idOf(row), row]));
  const isStill = shown.current.query === query && shown.current.rows.length > 0 && rows.length > 0 && isBeingRead();
  shown.current = { query, rows: isStill ? shown.current.rows.map((row) => present.get(idOf(row)) ?? row) : rows };
  const hasChanged = shown.current.rows.map(idOf).join() !== rows.map(idOf).join();
  const update = (): void => redraw((shown.current = { query, rows }));
  return [
    shown.current.rows,
    hasChanged && (
      <button type="button" class="verb verb-sure list-update" onClick={update}>
        The list has changed. Update it
      </button>
    ),
  ];
}
