#!/usr/bin/env bash
# Creates, once, the files of a Debian 13 machine with systemd and Python. The tests boot it, and use it in
# place of the official Python image. They have no network, so its pip finds numpy in a directory.
#
# Usage: scripts/deploy/debian.sh DIR    needs root and debootstrap
set -euo pipefail

root=$1
[[ -e $root/usr/bin/tini && -e $root/usr/bin/ssh && ! -e $root/debootstrap ]] || debootstrap --variant=minbase \
    --include=systemd,systemd-sysv,dbus,libnss-systemd,sudo,python3,python3-venv,bubblewrap,tini,openssh-client \
    trixie "$root" >/dev/null
[[ ! -e $root/etc/pip.conf ]] || exit 0
rm -f "$root"/var/cache/apt/archives/*.deb
python3 -m pip download --quiet --only-binary :all: --python-version 3.13 --dest "$root/usr/share/wheels" numpy
printf '[global]\nno-index = true\nfind-links = /usr/share/wheels\n' >"$root/etc/pip.conf"
