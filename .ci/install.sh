#!/usr/bin/env bash
# Installs the servers and tools that the tests need. It skips what is there already.
set -euo pipefail

install_packages() {
  local missing=() sudo=
  # need FILE PACKAGE...
  need() { [ -e "/usr/$1" ] || missing+=("${@:2}"); }
  need bin/chromium chromium fonts-dejavu-core
  need sbin/mosquitto mosquitto
  need sbin/nginx nginx-light
  need bin/promtool prometheus
  need lib/postgresql postgresql
  need sbin/pgbouncer pgbouncer
  need sbin/sshd openssh-server
  need bin/gpg-agent gnupg
  need bin/sudo sudo
  need bin/zsh zsh
  need bin/fish fish
  need sbin/haproxy haproxy
  # They keep a signing key as an HSM does.
  need bin/softhsm2-util softhsm2
  need bin/pkcs11-tool opensc
  # gitlab-ci-local copies a project with it.
  need bin/rsync rsync
  # rclone serves the repository of the backup example.
  need bin/rclone rclone
  # They play the proxy and the slow line of a shop.
  need lib/squid/security_file_certgen squid-openssl
  need bin/vde_switch vde-switch
  need bin/wirefilter vde-wirefilter
  # They build the images, start those for arm64, and receive them.
  need bin/buildah buildah
  need sbin/debootstrap debootstrap
  need bin/qemu-aarch64-static qemu-user-static
  need bin/docker-registry docker-registry
  # containerd 2 comes from Debian's sid, and Ubuntu lacks the keys that sign it.
  need share/keyrings/debian-archive-keyring.gpg debian-archive-keyring
  # The real node. A machine may have files of these names from elsewhere, so dpkg is asked.
  has() { [ "$(dpkg-query -Wf '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
  has containerd || has containerd.io || missing+=(containerd runc)
  for package in busybox-static containernetworking-plugins curl dnsmasq-base e2fsprogs iproute2 \
    iptables nftables openssl procps; do
    has $package || missing+=("$package")
  done
  if [ ${#missing[@]} -gt 0 ]; then
    [ "$(id -u)" = 0 ] || sudo=sudo
    $sudo apt-get update -qq
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
    # Debian starts the servers that it has just installed. The tests start their own.
    for service in mosquitto docker-registry nginx postgresql prometheus containerd squid haproxy pgbouncer; do
      [[ " ${missing[*]}" != *" $service"* ]] || $sudo service $service stop >/dev/null 2>&1 || true
    done
    if [[ " ${missing[*]}" = *" openssh-server"* ]]; then
      # On Ubuntu, systemd listens in place of sshd.
      $sudo systemctl disable --now ssh.socket ssh.service >/dev/null 2>&1 || true
      $sudo service ssh stop >/dev/null 2>&1 || true
    fi
  fi
  # Debian's RabbitMQ is too old.
  [ -x "$SKERRY_RABBITMQ/bin/rabbitmq-server" ] ||
    micromamba create -y -q -p "$SKERRY_RABBITMQ" -c conda-forge rabbitmq-server=4.2.5
}

install_packages
node test/k8s/fill-cache.ts
node test/node/containerd.ts
node test/lab/released/build-programs.ts
