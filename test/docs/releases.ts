import { OLDEST_SKERRY, VERSION_HEADER } from "../../shared/contract/api/releases.ts";
import { OLDEST_AGENT } from "../../shared/features.ts";
import { markdown, table } from "./reference.ts";

export const RELEASES_TITLE = "Which releases work together";

export function releasesPage(): string {
  return markdown([
    `# ${RELEASES_TITLE}`,
    "[Upgrade](../upgrading.md) the hub first. `skerry` and the agents follow when it suits you.",
    table(
      ["Program", "Works with this hub", "Otherwise"],
      [
        [
          "`skerry`",
          `from ${OLDEST_SKERRY} up to the hub's release. The last number of a version does not matter`,
          "Commands that need the hub change nothing, and say which program to upgrade",
        ],
        [
          "agent",
          `from ${OLDEST_AGENT} up to the hub's release`,
          "The site keeps running what it has, and the status says that its agent must be upgraded",
        ],
      ],
    ),
    `- If a fleet has agents before ${OLDEST_AGENT}, upgrade them with a hub of ${OLDEST_AGENT} first.
- A hub opens the databases and backups of all earlier releases. All programs read the signed
  documents, mirrors and USB drives of earlier releases.
- Files that people write must not have unknown settings. So upgrade \`skerry\` on all computers and
  in the pipeline before you use a new setting.
- If a version uses something that older agents lack, the build sets its \`minAgent\`. A site with an
  older agent refuses that version and keeps what it runs. \`skerry release\` names these sites.
- Answers of the [API](api.md) only gain optional fields and new codes. The header \`${VERSION_HEADER}\`
  has the hub's version.`,
  ]);
}
