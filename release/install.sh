#!/bin/sh
# Installs Skerry from this checkout on a machine that runs k3s (docs/start/first-shop.md):
# the agent's image in k3s, the three commands in ~/.local/bin, and a kubeconfig in ~/k3s.yaml.
# Arguments go to `buildah build`. It is safe to run this script again.
set -eu
cd "$(dirname "$0")/.."

missing=
for program in node npm buildah k3s; do
  command -v $program >/dev/null || missing="$missing $program"
done
if [ -n "$missing" ]; then
  echo "Nothing was installed, because these programs are missing:$missing" >&2
  echo "See docs/start/first-shop.md for what to install first." >&2
  exit 1
fi
sudo=
[ "$(id -u)" = 0 ] || sudo=sudo

version=$(node -p 'require("./package.json").version')
# The build writes this name into `skerry-agent install`.
export SKERRY_AGENT_IMAGE=localhost/skerry-agent:$version
npm ci --no-audit --no-fund

archives=$(mktemp -d)
trap 'rm -rf "$archives"' EXIT
node release/images.ts --registry localhost --local-agent --to "$archives" -- "$@"
$sudo "$(command -v k3s)" ctr images import "$archives"/skerry-agent-*.tar

npm install --global --prefix "$HOME/.local" --no-audit --no-fund .

# Only root may read the kubeconfig of k3s. A file that exists may be that of another cluster.
if [ ! -e "$HOME/k3s.yaml" ]; then
  (umask 077 && $sudo "$(command -v k3s)" kubectl config view --raw >"$archives/k3s.yaml")
  mv "$archives/k3s.yaml" "$HOME/k3s.yaml"
fi

echo "Skerry $version is installed. To use it in this terminal, run:"
echo '  export KUBECONFIG=~/k3s.yaml PATH=~/.local/bin:$PATH'
