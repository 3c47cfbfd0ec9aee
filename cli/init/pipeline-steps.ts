/** This file has the shell commands and the advice that the pipelines of all Git hosts share. */
import { VERSION } from "../../shared/version.ts";

export interface PipelineTemplate {
  file: string;
  text: string;
  /** Tells a person what to set up at the Git host. */
  todo: readonly string[];
}

/** The host keeps this folder between the checks of pull requests. */
export const PACKAGE_CACHE = ".git/skerry-package";

/**
 * A person must name the package, because anybody may publish a name on npm. npm 12 needs the
 * options that allow addresses. `chooseFolder` may name a folder that already has the package.
 */
function install(chooseFolder = ""): string {
  return `package="\${SKERRY_PACKAGE:?set this variable to the address of the package}"
case "$package" in git+*)
  built="$(mktemp -d)"${chooseFolder}
  [ -f "$built"/skerry-*.tgz ] || (cd "$(mktemp -d)" && npm pack "$package" --allow-git=all && mv ./*.tgz "$built")
  package="$(echo "$built"/skerry-*.tgz)"
esac
npm install --global "$package" --allow-remote=all`;
}

/** A pull request may be able to write a cache, so a job with a signing key uses none. */
export const INSTALL = install();
export const INSTALL_FROM_CACHE = install(`
  if printf %s "$package" | grep -Eq '#[0-9a-f]{40}$'; then # a branch or a tag can move
    built="$PWD/${PACKAGE_CACHE}/\${package##*#}" && mkdir -p "$built"
  fi`);
/** The login is written to a file, because Helm and cosign do not read the variable. */
export const LOGIN = `if [ -n "$DOCKER_AUTH_COMMAND" ]; then DOCKER_AUTH_CONFIG="$(sh -ec "$DOCKER_AUTH_COMMAND")"; fi
if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi`;
/** The helper only answers, because Git would otherwise store the token of a push in its file. */
export const GIT_LOGIN = [
  'if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"',
  'printf %s "$GIT_CREDENTIALS" > "$logins"',
  'git config credential.helper "!f() { test \\$1 != get || git credential-store --file $logins get; }; f"',
  "fi",
].join("; ");

/** A pipeline finds its earlier comment by this first line. */
export const PLAN_MARKER = "<!-- skerry plan -->";

/** If a job fails before it has a plan, this text replaces the plan of the previous commit. */
export function withoutPlan(file: string): string {
  return `printf '%s\\n' '${PLAN_MARKER}' 'There is no plan for this commit. The log of the job says why.' > ${file}`;
}

/** The key is copied, because a host may drop its last newline, or let everybody read its file. */
export function apply(options = ""): string[] {
  return [
    'key="$(mktemp)"',
    `trap 'rm -f "$key"' EXIT`,
    `printf '%s\\n' "\${KEY:?the signing key of this job is not set}" > "$key"`,
    `SKERRY_TOKEN="\${SKERRY_RELEASE_TOKEN:-$SKERRY_TOKEN}" skerry apply --key "$key" ${options}`.trimEnd(),
  ];
}

/** Nobody reads the log of a green job, so a revert that goes forward gets a comment. */
export function applyAndComment(post: readonly string[]): string[] {
  return [
    'export PLAN="$(mktemp)"',
    ...apply('${SKERRY_SECOND_SIGNER:+--next-signer "$SKERRY_SECOND_SIGNER"} --markdown "$PLAN" || failed=$?'),
    'if [ -s "$PLAN" ]; then # a revert has gone forward, so tell its author',
    ...post,
    "fi",
    'test -z "$failed"',
  ];
}

/** Each of these is a piece of JavaScript. */
interface CommentApi {
  /** Gives the name under which the job writes comments. */
  me: string;
  /** Gives the name of the author of the comment `each`. */
  author: string;
  /** Gives the method and the address with which the comment `old` is replaced. */
  replace: string;
  /** Gives the addresses of the comments of the pull requests that have merged `commit`. */
  merged?: string;
}

/**
 * Keeps one comment with the plan in a pull request. It never takes over the comment of another
 * author, who could edit the plan afterwards. It needs only Node.js, which every job has.
 */
export function postComment({ me, author, replace, merged }: CommentApi): string[] {
  const lists =
    merged === undefined
      ? "await post(process.env.COMMENTS);"
      : `for (const commit of marker.match(/[0-9a-f]{40}/g))\n  for (const list of ${merged}) await post(list);`;
  return `NODE_USE_ENV_PROXY=1 node --input-type=module <<'END'
import { readFileSync } from "node:fs";
const { PLAN, TOKEN } = process.env;
async function call(method, url, body) {
  const headers = { authorization: "Bearer " + TOKEN, "content-type": "application/json" };
  const answer = await fetch(url, { method, headers, body: body && JSON.stringify({ body }) });
  if (answer.ok) return answer.json();
  console.error("The comment was not posted. " + url + " answers", answer.status, await answer.text());
  process.exit(1);
}
const me = ${me};
const text = readFileSync(PLAN, "utf8");
const [marker] = text.split("\\n");
async function post(list) {
  let old;
  for (let page = 1; !old; page += 1) {
    const comments = await call("GET", list + "?per_page=100&page=" + page);
    old = comments.find((each) => ${author} === me && each.body.startsWith(marker));
    if (comments.length < 100) break;
  }
  await (old ? call(${replace}, text) : call("POST", list, text));
}
${lists}
END`.split("\n");
}

/** Returns the lines as a literal block of YAML. */
export function script(indent: number, lines: readonly string[]): string {
  return ["|", ...lines.flatMap((line) => line.split("\n"))].join(`\n${" ".repeat(indent)}`);
}

export const PACKAGE = `the address of skerry-${VERSION}.tgz, or git+https://HOST/PATH.git#COMMIT`;
export const RELEASE_TOKEN = "a token of the hub with the role operator, to deliver values and images";
export const READ_ONLY_LOGINS = [
  "  SKERRY_TOKEN: a token of the hub with the role viewer, so that a plan shows sites and times",
  '  DOCKER_AUTH_CONFIG: for private registries; a login that only reads: {"auths":{"HOST":{"auth":"..."}}}',
  "  DOCKER_AUTH_COMMAND: in place of that, for a login that expires; a shell command that prints it",
  "  GIT_CREDENTIALS: for content from private repositories; a login that only reads: https://USER:TOKEN@HOST",
];
export const WITH_APPROVAL =
  "If that environment requires an approval, set SKERRY_SIGNS_SITES to with-approval, so that the schedule asks for none.";
export const SECOND_SIGNER =
  "For bundles that need two signatures, set the variable SKERRY_SECOND_SIGNER to the second key's name in the root.";
