#!/bin/sh
# Builds what a release publishes into `out/`, and pushes the images.
#   release/build.sh TAG REGISTRY [BUILD-OPTION...]
# REGISTRY is the first part of the images' names, such as ghcr.io/shops.
set -eu
tag=$1 registry=$2
shift 2
version=$(node -p 'require("./package.json").version')
if [ "$tag" != "v$version" ]; then
  echo "the tag $tag does not fit package.json, which has version $version: tag the commit as v$version" >&2
  exit 1
fi
if ! grep -qxF "## $version" CHANGELOG.md; then
  echo "CHANGELOG.md has no section '## $version': write it, commit it, and tag that commit" >&2
  exit 1
fi

rm -rf out
mkdir out
node release/images.ts --registry "$registry" --push --revision "$(git rev-parse HEAD)" -- "$@"
# `skerry-agent install` of the package installs exactly this image.
SKERRY_AGENT_IMAGE="$registry/skerry-agent:$version@$(cat out/skerry-agent.digest)" npm pack --pack-destination out
# The package is built, so it needs no scripts, and npm would warn of `prepare`.
tar -xzf "out/skerry-$version.tgz" -C out
(cd out/package && npm pkg delete scripts && npm pack --pack-destination ..)
rm -r out/package
node release/sbom.ts >"out/skerry-$version.cdx.json"
awk -v title="## $version" '$0 == title { on = 1; next } /^## / { on = 0 } on' CHANGELOG.md >out/notes.md
(cd out && sha256sum "skerry-$version"* skerry-*-"$version"* >SHA256SUMS)
