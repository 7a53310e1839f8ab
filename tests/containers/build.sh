#!/usr/bin/env bash
# Builds both images of Dockerfile.production with buildah, without a registry or a container engine.
#
#   tests/containers/build.sh FOLDER [PYTHON]
#
# FOLDER keeps the base image and the layers between runs. The wheel is packed around the native module that PYTHON imports.
set -euo pipefail
work=$1 python=${2:-.venv/bin/python}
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

rm -rf "$work/context"
mkdir -p "$work/context/dist"
cp Dockerfile.production .dockerignore requirements.production.txt "$work/context/"
"$python" tests/containers/pack_wheel.py "$work/context/dist"
for target in node:zkp-dataset-ledger services:zkp-dataset-ledger-services; do
    "${buildah[@]}" build --layers --pull-never --file "$work/context/Dockerfile.production" --target "${target%:*}" \
        --tag "${target#*:}:latest" --build-arg BASE_IMAGE=localhost/debian-base --build-arg WHEEL=prebuilt "$work/context"
done
