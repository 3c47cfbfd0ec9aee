/**
 * This module must be the first import of every program. The dependencies fail to load on older
 * versions of Node, and their errors do not say why.
 */
const OLDEST = [22, 19] as const;

const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
if (major < OLDEST[0] || (major === OLDEST[0] && minor < OLDEST[1])) {
  process.stderr.write(
    `Skerry needs Node.js ${OLDEST.join(".")} or newer, this is ${process.versions.node}.\n` +
      "In the repository, `npm run ...` uses the right version; elsewhere, install Node.js 24 (https://nodejs.org).\n",
  );
  process.exit(2);
}
