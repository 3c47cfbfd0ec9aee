import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";

/** Shows the heading of a page, and also sets it as the title of the browser tab. */
export function PageTitle({
  title,
  above,
  actions,
  children,
}: {
  title: string;
  above?: ComponentChildren;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}) {
  useEffect(() => {
    document.title = `${title} · Skerry`;
  }, [title]);
  return (
    <div class="page-title">
      {above !== undefined && <p class="above">{above}</p>}
      <h1 tabIndex={-1}>{title}</h1>
      {children}
      {actions !== undefined && <div class="verbs">{actions}</div>}
    </div>
  );
}
