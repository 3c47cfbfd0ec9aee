import { groupKindOf, type KubeObject, kindAndNameOf } from "../../../shared/kubernetes/kube-object.ts";
import type { PublishedVersion } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { type Harm, subjectOf } from "../harms.ts";
import { objectsOf } from "../hub-check.ts";

/** Describes an object that a chart would render if the sites had more APIs. */
export interface LeftOutObject {
  object: KubeObject;
  /** The chart asks for these APIs, and bundle.yaml does not list them. */
  apis: readonly string[];
  /** This is true if bundle.yaml says which APIs the sites have. */
  isAnswered: boolean;
  where: string;
}

/** `apiVersions` answers for all such objects, except those that the last version still has. */
export async function missingApiHarms(
  repository: Repository,
  leftOut: readonly LeftOutObject[],
  published: readonly PublishedVersion[],
): Promise<Harm[]> {
  const last = leftOut.some(({ isAnswered }) => isAnswered) ? await objectsOf(repository, published.slice(0, 1)) : [];
  const present = new Set(last.map(kindAndNameOf));
  return leftOut
    .filter(({ object, isAnswered }) => !isAnswered || present.has(kindAndNameOf(object)))
    .map(({ object, apis, isAnswered, where }) => {
      const own = apis.filter((api) => `${api}/`.startsWith(`${object.apiVersion}/`));
      const list = `list the APIs that the sites have under content.apiVersions, such as ${(own.length > 0 ? own : apis).join(", ")}`;
      return {
        kind: "missing-api",
        subject: subjectOf(object),
        details: groupKindOf(object),
        message: `the chart leaves out the ${object.kind} ${object.metadata.name}, because bundle.yaml does not say that the sites have an API that it needs`,
        fix: isAnswered ? list : `${list}, or write \`apiVersions: []\` if they have none`,
        where,
      };
    });
}
