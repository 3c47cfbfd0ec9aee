#!/bin/sh
# Makes the images that both Dockerfiles begin with, for machines without a container registry:
#   localhost/node     Debian's smallest system, this Node.js and its npm; no Python, no compiler
#   localhost/runtime  as distroless, for amd64 and arm64: Node.js and some packages of Debian
set -eu
release=trixie
packages="base-files@ netbase tzdata media-types libc6@ libssl3t64@ libzstd1@ zlib1g@ libatomic1@ libgomp1@ libstdc++6@ libgcc-s1@"

has_image() { buildah inspect --type image "$1" >/dev/null 2>&1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if ! has_image localhost/node; then
  root=$work/node
  debootstrap --variant=minbase --include=libatomic1 $release "$root" >/dev/null
  install -D "$(node -p process.execPath)" "$root/usr/local/bin/node"
  mkdir -p "$root/usr/local/lib/node_modules"
  cp -r "$(dirname "$(realpath "$(command -v npm)")")/.." "$root/usr/local/lib/node_modules/npm"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$root/usr/local/bin/npm"

  container=$(buildah from scratch)
  buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  # Where the package registry has a certificate authority of its own, npm needs it here, too.
  if [ -n "${NODE_EXTRA_CA_CERTS:-}" ]; then
    install -D -m 644 "$NODE_EXTRA_CA_CERTS" "$root/etc/ssl/extra-ca.pem"
    buildah config --env NODE_EXTRA_CA_CERTS=/etc/ssl/extra-ca.pem "$container"
  fi
  buildah copy --quiet "$container" "$root" / >/dev/null
  buildah commit --quiet --rm "$container" localhost/node >/dev/null
fi

# $1: architecture as Debian and OCI name it, $2: as Node.js names it
make_runtime() {
  root=$work/$1
  debs=$work/debs-$1
  mkdir -p "$root" "$debs"
  container=$(buildah from --pull-never localhost/node)
  buildah run --volume "$debs:/debs" "$container" -- sh -ec "
    dpkg --add-architecture $1
    apt-get update -qq
    cd /debs
    apt-get download -qq -o APT::Sandbox::User=root $(echo "$packages" | sed "s/@/:$1/g")" >/dev/null
  buildah rm "$container" >/dev/null
  # base-files comes first: it has the links from /lib to /usr/lib.
  for deb in "$debs"/base-files_*.deb "$debs"/*.deb; do dpkg-deb --extract "$deb" "$root"; done
  (cd "$debs" && npm pack --silent "node-linux-$2@$(node -p process.versions.node)" >/dev/null)
  tar -xzf "$debs/node-linux-$2"-*.tgz -C "$debs" package/bin/node
  install -D "$debs/package/bin/node" "$root/nodejs/bin/node"
  install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
  printf 'root:x:0:0:root:/root:/sbin/nologin\nnonroot:x:65532:65532:nonroot:/home/nonroot:/sbin/nologin\n' >"$root/etc/passwd"

  container=$(buildah from scratch)
  buildah config --arch "$1" --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin --user 65532 "$container"
  buildah copy --quiet "$container" "$root" / >/dev/null
  buildah commit --quiet --rm "$container" "localhost/runtime-$1" >/dev/null
}
has_image localhost/runtime-amd64 || make_runtime amd64 x64
has_image localhost/runtime-arm64 || make_runtime arm64 arm64
buildah manifest inspect localhost/runtime >/dev/null 2>&1 ||
  buildah manifest create localhost/runtime localhost/runtime-amd64 localhost/runtime-arm64 >/dev/null
