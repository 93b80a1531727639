#!/usr/bin/env bash
# Starts a kube-apiserver, and creates in it the resources of each file, in order. Warnings are errors.
#
# Usage: unshare --net --pid --fork --kill-child apiserver.sh FILE...
set -euo pipefail

cd "$(dirname "$1")"
ip link set lo up
ip address add 10.99.0.1/32 dev lo
openssl genrsa -out account.key 2048
echo 'test,admin,1,system:masters' >tokens
etcd >etcd.log 2>&1 &
# No controller runs that would create the service accounts.
kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --bind-address 127.0.0.1 \
    --advertise-address 10.99.0.1 --service-cluster-ip-range 10.98.0.0/24 --token-auth-file tokens \
    --service-account-key-file account.key --service-account-signing-key-file account.key \
    --service-account-issuer https://localhost --disable-admission-plugins ServiceAccount >server.log 2>&1 &
ask() {
    HOME=$PWD kubectl --server https://127.0.0.1:6443 --token test --insecure-skip-tls-verify "$@"
}
until ask get --raw /readyz >/dev/null 2>&1; do
    ((SECONDS < 120)) || { tail server.log >&2 && exit 1; }
    sleep 1
done
ask create namespace ganglion
for file; do
    ask apply --warnings-as-errors -f "$file"
done
