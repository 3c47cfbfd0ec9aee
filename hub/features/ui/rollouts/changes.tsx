import type { RunView } from "../../../../shared/contract/api/fleet.ts";
import type { RunChanges } from "../../../../shared/contract/api/rollout.ts";
import { bundleHref } from "../../../../shared/findings/status/links.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { ObjectChanges } from "../parts/diff-view.tsx";
import { Fold } from "../parts/fold.tsx";
import { Loading } from "../parts/states.tsx";
import type { Answer } from "../state/ask-hub.ts";
import { useHub } from "../state/hub-answer.ts";

/** A longer list of changes starts collapsed, because it would push the waves off the screen. */
const MAX_OPEN_LINES = 8;
const MAX_IMAGES = 6;

/** Shows what has changed in the signed content. The dry run shows the effect at each site. */
export function Changes({ run }: { run: RunView }) {
  const { data, refusal } = useHub<RunChanges>(`/api/v1/rollouts/${run.rollout}/runs/${run.id}/changes`, {
    follows: "never",
    changed: run.phase,
  });
  if (data === null && refusal === null) return null;
  return (
    <section aria-labelledby="changes">
      <div class="section-head">
        <h2 id="changes">{data?.from == null ? "What the version has" : `Changes since ${data.from}`}</h2>
        {data?.from != null && (
          <a href={`${bundleHref(run.bundle)}?${new URLSearchParams({ base: data.from, with: run.version })}#compare`}>
            Compare with another version
          </a>
        )}
      </div>
      <VersionChanges data={data} refusal={refusal} />
    </section>
  );
}

export function VersionChanges({ data, refusal }: Answer<RunChanges>) {
  return (
    <div class="version-changes panel padded">
      {refusal !== null && <p class="problem">{refusal.detail}</p>}
      {data === null ? refusal === null && <Loading what="the changes" /> : <Details {...data} />}
    </div>
  );
}

function Details({ from, images, content, missing }: RunChanges) {
  const lines =
    content?.objects.reduce((sum, { fields, text }) => sum + 1 + fields.length + (text?.split("\n").length ?? 0), 0) ??
    0;
  const hasImages = images.added.length + images.removed.length > 0;
  return (
    <>
      {hasImages ? <Images {...images} /> : from !== null && <p class="quiet">The images are the same.</p>}
      {content === null && <p class="quiet">Objects are not shown: {missing}.</p>}
      {content !== null && lines === 0 && <p class="quiet">No object changes.</p>}
      {content !== null && lines > 0 && (
        <Fold name="changes" summary={summaryOf(content)} isOpenAtFirst={lines <= MAX_OPEN_LINES}>
          <ObjectChanges diff={content} />
        </Fold>
      )}
    </>
  );
}

function Images({ added, removed }: RunChanges["images"]) {
  const names = [...new Set([...added, ...removed].map(repositoryOf))];
  const of = (images: readonly string[], name: string) => images.filter((image) => repositoryOf(image) === name);
  return (
    <ul>
      {names.slice(0, MAX_IMAGES).map((name) => {
        const [from, to] = [of(removed, name), of(added, name)];
        return (
          <li key={name}>
            <span class="change">{from.length === 0 ? "new image" : "image"}</span> <code>{name}</code>{" "}
            {from.length > 0 && <del title={from.join(" ")}>{tagsOf(from, to)}</del>}{" "}
            {to.length > 0 && <ins title={to.join(" ")}>{tagsOf(to, from)}</ins>}
          </li>
        );
      })}
      {names.length > MAX_IMAGES && <li class="quiet">and {formatCount(names.length - MAX_IMAGES, "more image")}</li>}
    </ul>
  );
}

/** Returns `name` for an image reference of the form `name:tag@digest`. */
function repositoryOf(image: string): string {
  return image.replace(/(:[^:/@]+)?@.*$/, "");
}

/**
 * Adds the start of the digest if an image has no tag, or if its tag has moved to another image.
 */
function tagsOf(images: readonly string[], others: readonly string[]): string {
  const tagOf = (image: string) => /:([^:/@]+)@/.exec(image)?.[1] ?? "";
  const texts = images.map((image) => {
    const tag = tagOf(image);
    const isClear = tag !== "" && !others.some((other) => tagOf(other) === tag);
    return isClear ? tag : `${tag}@${image.slice(image.lastIndexOf(":") + 1).slice(0, 12)}`;
  });
  return texts.join(", ");
}

function summaryOf({ objects, left }: NonNullable<RunChanges["content"]>): string {
  const labels = { change: "changed", create: "new", delete: "deleted" };
  const counts = Object.entries(labels).flatMap(([action, word]) => {
    const { length } = objects.filter((object) => object.action === action);
    return length === 0 ? [] : [`${length} ${word}`];
  });
  return `Objects: ${counts.join(", ")}${left === undefined ? "" : `, and ${left.count} more`}`;
}
