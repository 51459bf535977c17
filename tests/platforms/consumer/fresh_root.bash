# shellcheck shell=bash
# A fresh Debian root in $root, from the mirror in this machine's sources of apt. The folder $work
# around it is removed at the exit.
PATH=$PATH:/usr/sbin:/sbin
skip() { printf 'Skipped\n%s\n' "$1"; exit 77; }
fail() { echo "$1" >&2; exit 1; }

if [ "$(id -u)" != 0 ] || ! unshare -mnpf true; then skip 'it needs root, with namespaces'; fi
command -v debootstrap dpkg-shlibdeps ip >/dev/null || skip 'it needs scripts/setup --long'
# shellcheck source=/dev/null
suite=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
# shellcheck disable=SC2016 # apt replaces it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $suite" | sed -n 1p)
[ -n "$mirror" ] || skip "apt knows no mirror of Debian $suite; run apt-get update"

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root
# logged COMMAND...: shows its output only when it fails.
logged() { "$@" >"$work/log" 2>&1 || { tail -n 60 "$work/log" >&2; fail "this failed: $*"; }; }
# inside online|offline SCRIPT: its mounts and processes end with it.
inside() {
  local spaces=-mpf
  [ "$1" = online ] || spaces=-mnpf
  # shellcheck disable=SC2016 # for the inner shell
  unshare $spaces --kill-child sh -ec '
    [ "$2" = online ] || ip link set lo up
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mount -t tmpfs tmpfs "$1/dev/shm"
    exec chroot "$1" env -u TMPDIR PATH=/usr/sbin:/usr/bin LC_ALL=C DEBIAN_FRONTEND=noninteractive \
      bash -euo pipefail -c "$3"' sh "$root" "$1" "$2"
}
# shellcheck disable=SC2034 # for the scripts that run inside
apt_get='apt-get -y -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io'

make_root() {
  echo "== a fresh root of Debian $suite"
  logged debootstrap --variant=minbase "$suite" "$root" "$mirror"
  # The programs may need a newer library than the release began with.
  {
    # shellcheck disable=SC2016 # apt replaces them
    apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Origin: Debian' | sort -u
  } >"$root/etc/apt/sources.list"
  apt-config dump Acquire | grep -Ei '::(Proxy|Check-)' >"$root/etc/apt/apt.conf.d/90host" || true
  cp /etc/hosts "$root/etc/"
}
