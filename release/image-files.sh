#!/bin/sh
# Collects what the images of agent and hub add to their base. Both Dockerfiles call it in the same
# build stage, so that it runs once for all programs and platforms:
#   FOLDER/agent, FOLDER/hub      the program
#   FOLDER/amd64, FOLDER/arm64    what depends on the platform
set -eu
to=$1
sqlite=node_modules/better-sqlite3
mkdir -p "$to/data" # the hub's data folder

# The base image has no shell. The programs need `sh` for the memory limit of the Git process, and
# `env` to start as commands. The agent needs `busybox adjtimex` to know whether the clock is synced.
dpkg --add-architecture amd64
dpkg --add-architecture arm64
apt-get update -qq
for arch in amd64 arm64; do
  (cd "$to" && apt-get download -qq -o APT::Sandbox::User=root "busybox-static:$arch")
  dpkg-deb --extract "$to"/busybox-static_*_"$arch".deb "$to/busybox-$arch"
  mkdir -p "$to/$arch/usr/bin" "$to/$arch/app/$sqlite/prebuilds"
  cp "$to/busybox-$arch/usr/bin/busybox" "$to/$arch/usr/bin"
  for name in sh env; do ln -s busybox "$to/$arch/usr/bin/$name"; done

  # The GPL asks for its text, the copyright notices, and a way to the source.
  deb=$(echo "$to"/busybox-static_*_"$arch".deb)
  busybox=$(dpkg-deb --show --showformat='${source:Version}' "$deb")
  doc=$to/$arch/usr/share/doc/busybox-static
  mkdir -p "$doc" "$to/$arch/var/lib/dpkg/status.d"
  cp "$to/busybox-$arch/usr/share/doc/busybox-static/copyright" /usr/share/common-licenses/GPL-2 \
    /usr/share/common-licenses/LGPL-2.1 "$doc"
  cat >"$doc/SOURCE" <<END
/usr/bin/busybox is the unchanged program of Debian's package busybox-static, under the GPL-2.
Its source is at https://snapshot.debian.org/package/busybox/$busybox/
It is linked statically with $(dpkg-deb --field "$deb" Built-Using), under the LGPL-2.1.
The source of that is at https://snapshot.debian.org/package/glibc/
END
  # Scanners look here for the packages of a distroless image.
  dpkg-deb --field "$deb" >"$to/$arch/var/lib/dpkg/status.d/busybox-static"
done
cp "$sqlite/prebuilds/linux-x64.node" "$to/amd64/app/$sqlite/prebuilds"
cp "$sqlite/prebuilds/linux-arm64.node" "$to/arm64/app/$sqlite/prebuilds"

for program in agent hub; do
  node build.ts "$program"
  app=$to/$program/app
  mkdir -p "$app/$sqlite" "$to/$program/usr/local/bin"
  node release/sbom.ts "$busybox" >"$app/sbom.cdx.json"
  find dist -name '*.map' -delete
  chmod +x "dist/skerry-$program.js"
  cp -r dist package.json LICENSE NOTICE "$app"
  cp -r "$sqlite/package.json" "$sqlite/LICENSE" "$sqlite/lib" "$app/$sqlite"
  ln -s "/app/dist/skerry-$program.js" "$to/$program/usr/local/bin/skerry-$program"
done
