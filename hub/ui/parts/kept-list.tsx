import { WithCode } from "./summary.tsx";

const MAX_LISTED = 20;

/** Lists the objects that sites keep although their bundle no longer has them. */
export function KeptList({ texts }: { texts: readonly string[] }) {
  if (texts.length === 0) return null;
  return (
    <section aria-labelledby="kept">
      <h2 id="kept">Kept after a removal</h2>
      {texts.slice(0, MAX_LISTED).map((text) => (
        <p key={text} class="facts">
          <WithCode text={text} />
        </p>
      ))}
      {texts.length > MAX_LISTED && <p class="quiet">and {texts.length - MAX_LISTED} more</p>}
    </section>
  );
}
