/**
 * This module must be the first import of every program. The dependencies fail to load on older
 * versions of Node, and their errors do not say why.
 *
 * `release/prepare.js` runs this file as JavaScript, because an old Node cannot run TypeScript.
 * So the file must have no types and no imports.
 */
const OLDEST = 26;

if (Number.parseInt(process.versions.node, 10) < OLDEST) {
  process.stderr.write(
    `Skerry needs Node.js ${OLDEST} or newer, but this is ${process.versions.node}. Install it from https://nodejs.org.\n`,
  );
  process.exit(2);
}
