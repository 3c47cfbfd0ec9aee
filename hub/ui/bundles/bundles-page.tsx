import type { BundleList } from "../../../shared/api/bundle.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { bundleHref, sitesHref } from "../parts/links.ts";
import { ListTable } from "../parts/list-table.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Loading, Refused } from "../parts/states.tsx";
import { useHub } from "../state/hub-answer.ts";
import { hubMessages } from "../state/hub-stream.ts";

const MAX_VERSIONS = 4;

export function BundlesPage() {
  const { data, refusal } = useHub<BundleList>("/api/v1/bundles", hubMessages.value);
  return (
    <>
      <PageTitle title="Bundles" />
      {refusal !== null && <Refused refusal={refusal} />}
      {data === null && refusal === null && <Loading what="the bundles" />}
      {data?.bundles.length === 0 && (
        <p class="empty-state">
          No bundle is published yet. Publish one with <code>skerry bundle publish</code>.
        </p>
      )}
      {data !== null && data.bundles.length > 0 && (
        <ListTable columns={["Bundle", "Newest", "Versions", "Running"]}>
          {data.bundles.map(({ bundle, newest, versions, running }) => (
            <tr key={bundle}>
              <th scope="row">
                <a href={bundleHref(bundle)}>{bundle}</a>
              </th>
              <td>
                <code>{newest ?? "none"}</code>
              </td>
              <td>{versions}</td>
              <td>
                <Running bundle={bundle} running={running} />
              </td>
            </tr>
          ))}
        </ListTable>
      )}
    </>
  );
}

function Running({ bundle, running }: Pick<BundleList["bundles"][number], "bundle" | "running">) {
  if (running.length === 0) return <span class="quiet">no site</span>;
  const more = running.slice(MAX_VERSIONS).reduce((sum, { sites }) => sum + sites, 0);
  return (
    <span class="running">
      {running.slice(0, MAX_VERSIONS).map(({ version, digest, removes, sites }) => {
        const name = version ?? digest.slice(0, 8);
        return (
          <a key={digest} href={sitesHref({ find: `${bundle}@${name}` })}>
            {removes ? "removed" : <code>{name}</code>} at {formatCount(sites, "site")}
          </a>
        );
      })}
      {more > 0 && <span class="quiet">others {formatCount(more, "site")}</span>}
    </span>
  );
}
