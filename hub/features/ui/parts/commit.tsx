import type { BundleVersionView } from "../../../../shared/contract/api/bundle.ts";
import { commitHref } from "./links.ts";

/** Shows the message, the author and the link of the commit that has led to a version. */
export function Commit({ published }: { published: BundleVersionView["published"] | undefined }) {
  if (published == null) return null;
  const { source, commit, change } = published;
  const { id, subject, author } = change ?? {
    id: source.commit,
    subject: commit?.subject,
    author: commit?.author.name,
  };
  const href = commitHref({ ...source, commit: id });
  const hash = <code title={id}>{id.slice(0, 10)}</code>;
  return (
    <p class="commit">
      {subject && (
        <a class="plain" href={`/commits/${id}`}>
          {subject}
        </a>
      )}{" "}
      <span class="quiet">
        {href === null ? (
          hash
        ) : (
          <a href={href} rel="noreferrer">
            {hash}
          </a>
        )}
        {author && ` by ${author}`}
      </span>
    </p>
  );
}
