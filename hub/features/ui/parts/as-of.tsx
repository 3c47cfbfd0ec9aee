import { Second } from "./clock.tsx";

/** Dates a part that does not follow the fleet closely. `at` is the hub's time in ms. */
export function AsOf({ at, refresh, what }: { at: number | null; refresh(): void; what: string }) {
  return (
    <span class="as-of quiet">
      {at !== null && (
        <span>
          As of <Second at={at} />
        </span>
      )}
      <button type="button" class="verb small" aria-label={`Refresh ${what}`} onClick={refresh}>
        Refresh
      </button>
    </span>
  );
}
