import type { BundleVersionView } from "../../../shared/api/bundle.ts";
import { commitHref } from "./links.ts";

/** Shows the message, the author and the link of the commit that a version was built from. */
export function Commit({ published }: { published: BundleVersionView["published"] | undefined }) {
  if (published == null) return null;
  const { source, commit } = published;
  const href = commitHref(source);
  const id = <code title={source.commit}>{source.commit.slice(0, 10)}</code>;
  return (
    <p class="facts">
      {commit?.subject ? (
        <>
          <b>{commit.subject}</b>, commit
        </>
      ) : (
        "Commit"
      )}{" "}
      {href === null ? (
        id
      ) : (
        <a href={href} rel="noreferrer">
          {id}
        </a>
      )}
      {commit !== null && ` by ${commit.author.name}`}
    </p>
  );
}
