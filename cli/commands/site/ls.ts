import { Command } from "commander";
import { LISTED_STATES, type ListedState } from "../../../hub/common/contract/fleet.ts";
import { AppError } from "../../../shared/errors.ts";
import { IMAGE_PATTERN } from "../../../shared/image-search.ts";
import { type OutputOption, outputOption } from "../../../shared/output/option.ts";
import { parseBundleVersion } from "../../bundle-version.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { querySites } from "../../inspect/site-query.ts";
import { printSites } from "../../inspect/site-table.ts";
import { withHubAddress } from "../options.ts";

interface ListOptions extends HubOptions, OutputOption {
  selector?: string;
  state?: ListedState[];
  version?: string;
  image?: string;
  waiting?: true;
}

export function siteLsCommand(context: CliContext): Command {
  return withHubAddress(new Command("ls").description("list sites: what they run, and why not something else"))
    .option("-l, --selector <labels>", "only sites with these labels, as for kubectl: ring=lab,region in (north,south)")
    .option("--version <version>", "only sites that run this version: 1.4.0 or pos@1.4.0")
    .option("--image <image>", "only sites that run this image: till or registry.example.com/till:1.2.0", parseImage)
    .option("--state <states>", `only sites in these conditions: ${LISTED_STATES.join(", ")}`, parseConditions)
    .option("--waiting", "list the machines that ask to join instead")
    .addOption(outputOption())
    .action(async (options: ListOptions) => {
      const { selector, state: conditions, image } = options;
      const hub = new HubClient(context, options);
      if (options.waiting) {
        // This module includes a list of 2,048 words, which an ordinary `site ls` should not load.
        const { printWaiting } = await import("./ls-waiting.ts");
        return printWaiting(context, await hub.joins(), options);
      }
      const { bundle, version } = options.version === undefined ? {} : parseBundleVersion(options.version);
      printSites(context, await querySites(hub, { selector, conditions, bundle, version, image }), options.output);
    });
}

function parseImage(text: string): string {
  if (IMAGE_PATTERN.test(text)) return text;
  throw new AppError("usage", `--image ${text} is not an image`, { fix: "write NAME, NAME:TAG or NAME@sha256:..." });
}

function parseConditions(text: string): ListedState[] {
  return text.split(",").map((word) => {
    const condition = LISTED_STATES.find((known) => known === word.trim());
    if (condition !== undefined) return condition;
    throw new AppError("usage", `--state ${word} is not a condition`, { fix: `use ${LISTED_STATES.join(", ")}` });
  });
}
