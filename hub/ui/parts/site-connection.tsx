import type { SiteView } from "../../common/contract/fleet.ts";
import { CONNECTION } from "../../common/texts/labels.ts";
import { Time } from "./clock.tsx";

/** An idle site sends nothing for hours, so the age of its last message would say little. */
export function SiteConnection({ site: { connection, offlineSince } }: { site: SiteView }) {
  return (
    <>
      {CONNECTION[connection]}
      {offlineSince != null && (
        <>
          {" "}
          since <Time at={offlineSince} />
        </>
      )}
    </>
  );
}
