import {
  type BundleRevertView,
  bundleRevertQuery,
  bundleRevertRequest,
  bundleRevertView,
} from "../../../shared/contract/api/bundle-revert.ts";
import { AppError } from "../../../shared/errors.ts";
import { choicesProblem } from "../../../shared/texts/revert-text.ts";
import { sourceRevertCommand } from "../../../shared/texts/source-revert.ts";
import { type ApiRoute, commandRoute, readRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const PATH = "/api/v1/bundles/{name}/revert";

const PREVIEW = readRoute({
  name: "previewBundleRevert",
  path: PATH,
  summary: "What each site would run after a revert of the bundle",
  query: bundleRevertQuery,
  answer: bundleRevertView,
  handle: ({ seen: { hub }, parameters: { name }, query: { to } }) => viewOf(hub.previewRevert({ bundle: name, to })),
});

const REVERT = commandRoute({
  name: "revertBundle",
  method: "post",
  path: PATH,
  summary: "Revert all versions of a bundle after `to`, in all rollouts that the caller may change",
  body: bundleRevertRequest,
  answer: bundleRevertView,
  verbs: ["revert"],
  handle: async ({
    seen: { hub },
    options: { log },
    parameters: { name: bundle },
    body: { to, seen, reason },
    who,
    origin,
  }) => {
    const view = await hub.revert({ bundle, to, seen, who, reason, origin }).then(viewOf, (error: unknown) => {
      if (!(error instanceof AppError) || error.code !== "usage") throw error;
      return problemResponse("conflict", error.message, error.fix === undefined ? {} : { fix: error.fix });
    });
    if (view instanceof Response) return view;
    if (view.choices !== undefined) {
      const { message, fix } = choicesProblem(view);
      return problemResponse("conflict", message, { fix });
    }
    log.info({ bundle, verb: "revert", who, reason }, `revert of ${bundle} by ${who}: ${reason}`);
    return view;
  },
});

export const BUNDLE_REVERT_ROUTES: readonly ApiRoute[] = [PREVIEW, REVERT];

function viewOf(preview: Omit<BundleRevertView, "git">): BundleRevertView {
  return { ...preview, git: sourceRevertCommand(preview) };
}
