import { Command } from "commander";
import { closestMatch } from "../../../shared/closest-match.ts";
import { SITE_STATES } from "../../../shared/contract/api/finding.ts";
import { duration, durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { CAUSE_WORDS, STATE_WORDS } from "../../../shared/findings/site-filter.ts";
import { IMAGE_PATTERN } from "../../../shared/image-search.ts";
import { type OutputOption, outputOption } from "../../../shared/output/option.ts";
import { parseBundleVersion } from "../../bundle-version.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { briefSites, querySites } from "../../inspect/site-query.ts";
import { printSites } from "../../inspect/site-table.ts";
import { withHubAddress } from "../options.ts";

interface ListOptions extends HubOptions, OutputOption {
  selector?: string;
  state?: string[];
  cause?: string[];
  offlineFor?: number;
  version?: string;
  image?: string;
  waiting?: true;
}

export function siteLsCommand(context: CliContext): Command {
  return withHubAddress(new Command("ls").description("list sites: what they run, and why not something else"))
    .argument("[words...]", "only sites that match all of these, as in the web UI: Kiel 2 offline pos@1.4.0")
    .option("-l, --selector <labels>", "only sites with these labels, as for kubectl: ring=lab,region in (north,south)")
    .option("--version <version>", "only sites that run this version: 1.4.0 or pos@1.4.0")
    .option("--image <image>", "only sites that run this image: till or registry.example.com/till:1.2.0", parseImage)
    .option("--state <states>", `only sites in these states: ${SITE_STATES.join(", ")}`, listOf("state", STATE_WORDS))
    .option("--cause <causes>", "only sites with these findings, such as disk or behind", listOf("cause", CAUSE_WORDS))
    .option("--offline-for <duration>", "only sites that have been offline for more than this: 7d", parseSeconds)
    .option("--waiting", "list the machines that ask to join instead")
    .addOption(outputOption())
    .action(async (words: string[], options: ListOptions) => {
      const { selector, state: states, cause: causes, offlineFor, image } = options;
      const hub = new HubClient(context, options);
      if (options.waiting) {
        // This module includes a list of 2,048 words, which an ordinary `site ls` should not load.
        const { printWaiting } = await import("./ls-waiting.ts");
        return printWaiting(context, await hub.joins(), options);
      }
      const { bundle, version } = options.version === undefined ? {} : parseBundleVersion(options.version);
      const query = {
        find: words.join(" ") || undefined,
        selector,
        states,
        causes,
        offlineFor,
        bundle,
        version,
        image,
      };
      if ((options.output ?? "table") !== "table")
        return printSites(context, await querySites(hub, query), options.output);
      const { sites, usual } = await briefSites(hub, query);
      printSites(context, sites, options.output, usual && new Map(Object.entries(usual)));
    });
}

function parseImage(text: string): string {
  if (IMAGE_PATTERN.test(text)) return text;
  throw new AppError("usage", `--image ${text} is not an image`, { fix: "write NAME, NAME:TAG or NAME@sha256:..." });
}

function parseSeconds(text: string): number {
  if (duration.safeParse(text).success) return durationMs(text) / 1000;
  throw new AppError("usage", `--offline-for ${text} is not a duration`, { fix: "write it as in 30m, 12h or 7d" });
}

/** A state may be typed as it is printed, with spaces. */
function listOf(noun: "state" | "cause", known: readonly string[]): (text: string) => string[] {
  return (text) =>
    text.split(",").map((typed) => {
      const word = typed.trim().replaceAll(" ", "-");
      if (known.includes(word)) return word;
      const similar = closestMatch(word, known);
      const fix = similar === undefined ? `use ${known.join(", ")}` : `did you mean ${similar}?`;
      throw new AppError("usage", `--${noun} ${typed} is not a ${noun}`, { fix });
    });
}
