import type { SiteView } from "../../../shared/api/fleet.ts";
import { CONNECTION } from "../../../shared/texts/labels.ts";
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
