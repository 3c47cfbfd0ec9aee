#!/bin/sh
# The script `prepare` of npm: builds the programs in a checkout, also in the temporary one of
# `npm install git+URL`.
set -eu

# npm prepares that checkout by a second `npm install`, which inherits `--global`. It moves the
# folder of the package away, and leaves a link to the checkout, which is deleted at the end.
folder=${npm_config_global_prefix:-}/lib/node_modules/skerry
if [ -n "${_PACOTE_NO_PREPARE_:-}" ] && [ -L "$folder" ] && [ "$folder" -ef . ]; then
  rm "$folder"
  mv "${folder%/*}"/.skerry-???????? "$folder"
fi

if [ -d node_modules/esbuild ]; then exec node build.ts; fi
# This runs `prepare` again.
npm_config_global=false exec npm ci --no-audit --no-fund
