#!/usr/bin/env bash
# Builds both images of Dockerfile.production from source with buildah, without a registry or a container engine.
#
#   tests/server/containers/build.sh FOLDER
#
# FOLDER keeps the base images and the layers between runs.
# With WHEEL=prebuilt, the images get this checkout's compiled native module, which saves building the core again.
set -euo pipefail
source .ci/steps.sh
work=$1
export BUILDAH_ISOLATION=chroot
buildah=(buildah --root "$work/storage" --runroot "$work/run")

if ! "${buildah[@]}" inspect --type image localhost/debian-base >/dev/null 2>&1; then
    [ -d "$work/base" ] || debootstrap --variant=minbase trixie "$work/base" http://deb.debian.org/debian >/dev/null
    rm -f "$work"/base/var/cache/apt/archives/*.deb
    # The build trusts the certificate authorities that this machine adds, such as that of a package mirror.
    [ ! -d /usr/local/share/ca-certificates ] || cp -r /usr/local/share/ca-certificates "$work/base/usr/local/share/"
    container=$("${buildah[@]}" from scratch)
    "${buildah[@]}" add --quiet "$container" "$work/base" /
    "${buildah[@]}" config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
    "${buildah[@]}" commit --quiet --rm "$container" localhost/debian-base
fi

# The stand-in for python:3.15-slim-trixie. It is a second image, because earlier releases build on the plain one.
if ! "${buildah[@]}" inspect --type image localhost/python-base:3.15 >/dev/null 2>&1; then
    # In a folder of its own, or Debian's programs would load conda-forge's libraries from /usr/local/lib.
    prefix=/usr/local/python
    rm -rf "$work/python"
    conda_install "$work/python" --relocate-prefix "$prefix" --always-copy 'python=3.15=*_cp315' pip
    # Like the official one, it trusts the system's certificate authorities, and has neither bytecode nor Python's tests.
    ln -sf /etc/ssl/certs/ca-certificates.crt "$work/python/ssl/cert.pem"
    find "$work/python/lib/python3.15" -type d \( -name __pycache__ -o -name test -o -name idle_test \) -prune -exec rm -r {} +
    container=$("${buildah[@]}" from --pull-never localhost/debian-base)
    "${buildah[@]}" add --quiet "$container" "$work/python" "$prefix"
    "${buildah[@]}" run "$container" ln -s "$prefix"/bin/{python,python3,python3.15,pip,pip3} /usr/local/bin/
    "${buildah[@]}" commit --quiet --rm "$container" localhost/python-base:3.15
    rm -r "$work/python"
fi

# If this machine has the pinned Rust, the image's rustup finds it installed and needs no download.
pinned=$(sed -n 's/^ARG RUST_VERSION=//p' Dockerfile.production) toolchain=()
if [[ $(rustc --version 2>/dev/null) == "rustc $pinned "* ]]; then
    toolchain=(--volume "$(rustc --print sysroot):/root/.rustup/toolchains/$pinned-$(rustc --print host-tuple):ro")
fi
context=.
if [ "${WHEEL:-source}" = prebuilt ]; then
    context=$work/context
    rm -rf "$context"
    mkdir -p "$context/dist"
    cp --parents .dockerignore requirements.production.txt scripts/page_runtime.py "$context"
    "${PYTHON:-.venv/bin/python}" tests/server/containers/pack_wheel.py "$context/dist"
fi
# buildah 1.28 skips the stage that the default of WHEEL names, unless the argument is given.
for target in node:zkp-dataset-ledger services:zkp-dataset-ledger-services; do
    "${buildah[@]}" build --layers --pull-never --file "$PWD/Dockerfile.production" --target "${target%:*}" \
        --tag "${target#*:}:latest" --build-arg BASE_IMAGE=localhost/python-base:3.15 --build-arg "WHEEL=${WHEEL:-source}" \
        "${toolchain[@]}" "$context"
done
