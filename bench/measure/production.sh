#!/usr/bin/env bash
# Follows docs/operate/production.md on a new Debian 13 under its own systemd, and prints the time of each part.
# As root, with debootstrap and systemd-container, after `npm run build`: bench/measure/production.sh [folder]
# The folder is a new system that debootstrap has made; it is changed and kept. Without one, a temporary system is made.
# One word differs from the page: npm installs the package of this checkout. Only the installation has a network.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

root=${1:-$(mktemp -d)}
if [ $# -eq 0 ]; then
  trap 'rm -rf --one-file-system "$root"' EXIT
  chmod 755 "$root"
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus trixie "$root" >/dev/null
fi

# Prints the blocks of the page whose first line matches $1 and not $2.
blocks() {
  awk -v yes="$1" -v no="${2:-^$}" '/^```/ { inside = $0 ~ yes && $0 !~ no; next } inside' docs/operate/production.md
}

container() {
  systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=pipe --directory "$root" "$@" </dev/null
}

# The guide expects Node.js and npm. Debian's are too old, so the system gets those of this machine.
install "$(node -p process.execPath)" "$root/usr/bin/node"
cp -a "$(dirname "$(realpath "$(type -P npm)")")/.." "$root/opt/npm"
ln -sf /opt/npm/bin/npm-cli.js "$root/usr/bin/npm"

package=$(npm pack --silent --ignore-scripts --pack-destination "$root/root")
blocks 'sh install' | sed "/^npm install/s# [^ ]*\.tgz\$# /root/$package#" >"$root/root/install.sh"
{ blocks 'sh ' 'install|restart'; echo 'echo "steps 2 to 5: $SECONDS s"; SECONDS=0'; blocks 'sh restart'; echo 'echo "step 6: $SECONDS s"'; } >"$root/root/steps.sh"

trust=()
if [ -n "${NODE_EXTRA_CA_CERTS:-}" ]; then
  trust=(--bind-ro "$NODE_EXTRA_CA_CERTS:/root/ca.pem" --setenv NODE_EXTRA_CA_CERTS=/root/ca.pem)
fi
SECONDS=0
container "${trust[@]}" --bind-ro /etc/hosts --setenv DEBIAN_FRONTEND=noninteractive bash -e /root/install.sh
echo "step 1: $SECONDS s"

cat >"$root/etc/systemd/system/steps.service" <<'END'
[Unit]
Requires=multi-user.target
After=multi-user.target
SuccessAction=poweroff
FailureAction=poweroff

[Service]
ExecStart=/bin/bash -e /root/steps.sh
StandardOutput=truncate:/root/steps.log
END
container --private-network --boot systemd.unit=steps.service >/dev/null
cat "$root/root/steps.log"
[[ $(<"$root/root/steps.log") == *"$(blocks 'text output')"*'step 6: '* ]]
