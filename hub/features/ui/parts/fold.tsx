import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { queryValue, setQuery } from "../state/router.ts";

interface Props {
  /** The URL records this name once a person has opened or closed the section. */
  name: string;
  summary: ComponentChildren;
  class?: string;
  /** Once this has been true, the section stays open until a person closes it. */
  isOpenAtFirst?: boolean;
  /** The children are rendered only while the section is open. */
  children: ComponentChildren;
}

export function Fold({ name, summary, class: className, isOpenAtFirst = false, children }: Props) {
  const isUsuallyOpen = useRef(false);
  isUsuallyOpen.current ||= isOpenAtFirst;
  const list = isUsuallyOpen.current ? "closed" : "open";
  const isOpen = () => partsIn(list).includes(name) === (list === "open");
  const toggle = (open: boolean) => {
    if (open === isOpen()) return;
    const others = partsIn(list).filter((part) => part !== name);
    const parts = open === (list === "open") ? [...others, name] : others;
    setQuery({ [list]: parts.length === 0 ? null : parts.join(",") }, "replace");
  };
  return (
    <details open={isOpen()} class={className} onToggle={({ currentTarget }) => toggle(currentTarget.open)}>
      <summary>{summary}</summary>
      {isOpen() && children}
    </details>
  );
}

function partsIn(list: "open" | "closed"): string[] {
  return (queryValue(list) ?? "").split(",").filter(Boolean);
}
