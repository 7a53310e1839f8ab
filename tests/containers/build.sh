#!/usr/bin/env bash
# Builds both images of Dockerfile.production from source with buildah, without a registry or a container engine.
#
#   tests/containers/build.sh FOLDER
#
# FOLDER keeps the base image and the layers between runs.
# With WHEEL=prebuilt, the images get this checkout's compiled native module, which saves building the core again.
set -euo pipefail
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
    "${PYTHON:-.venv/bin/python}" tests/containers/pack_wheel.py "$context/dist"
fi
# buildah 1.28 skips the stage that the default of WHEEL names, unless the argument is given.
for target in node:zkp-dataset-ledger services:zkp-dataset-ledger-services; do
    "${buildah[@]}" build --layers --pull-never --file "$PWD/Dockerfile.production" --target "${target%:*}" \
        --tag "${target#*:}:latest" --build-arg BASE_IMAGE=localhost/debian-base --build-arg "WHEEL=${WHEEL:-source}" \
        "${toolchain[@]}" "$context"
done
