#!/bin/sh
# Installs Skerry from this checkout on a machine that runs k3s (docs/start/first-shop.md):
# the agent's image in k3s, the three commands in ~/.local/bin, and a kubeconfig in ~/k3s.yaml.
# It also puts `skerry-agent` next to k3s, where sudo finds it.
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
  echo "With kind, k3d or Docker Desktop, follow docs/start/local-cluster.md instead." >&2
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
k3s=$(command -v k3s)
$sudo "$k3s" ctr images import "$archives"/skerry-agent-*.tar
# The kubelet may delete an imported image. k3s protects those in this folder from its next start on.
if $sudo test -d /var/lib/rancher/k3s/agent; then
  $sudo install -D -m 644 "$archives"/skerry-agent-*.tar /var/lib/rancher/k3s/agent/images/skerry-agent.tar
fi

npm install --global --prefix "$HOME/.local" --no-audit --no-fund .

# sudo has a PATH of its own, without ~/.local/bin and often without node. It does find k3s.
quoted() { printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"; }
agent="$(quoted "$(node -p process.execPath)") $(quoted "$PWD/dist/skerry-agent.js")"
printf '#!/bin/sh\nexec %s "$@"\n' "$agent" >"$archives/skerry-agent"
$sudo install -m 755 "$archives/skerry-agent" "${k3s%/*}/skerry-agent"
if ! $sudo sh -c 'command -v skerry-agent' >/dev/null; then
  echo "sudo does not look in ${k3s%/*}, so write \`sudo ${k3s%/*}/skerry-agent\` in full." >&2
fi

# Only root may read the kubeconfig of k3s. It changes when k3s is installed again.
(umask 077 && $sudo "$k3s" kubectl config view --raw >"$archives/k3s.yaml")
server() { sed -n 's/^ *server: //p' "$1"; }
if [ ! -e "$HOME/k3s.yaml" ]; then
  mv "$archives/k3s.yaml" "$HOME/k3s.yaml"
elif [ "$(server "$HOME/k3s.yaml")" != "$(server "$archives/k3s.yaml")" ]; then
  echo "~/k3s.yaml is for another cluster, and stays as it is. Move it away, and run this script again." >&2
elif ! cmp -s "$HOME/k3s.yaml" "$archives/k3s.yaml"; then
  mv --backup=numbered "$archives/k3s.yaml" "$HOME/k3s.yaml"
  echo "~/k3s.yaml did not fit this k3s, and was renewed. The old file is next to it."
fi

echo "Skerry $version is installed. To use it in this terminal, run:"
echo '  export KUBECONFIG=~/k3s.yaml PATH=~/.local/bin:$PATH'
