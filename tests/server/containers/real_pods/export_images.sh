#!/usr/bin/env bash
# Writes the images that build.sh left in FOLDER to FOLDER/archives, under TAG, with the image that holds a pod open.
set -euo pipefail
work=$1 tag=$2
buildah=(buildah --root "$work/storage" --runroot "$work/run")
mkdir -p "$work/archives"

export_image() { # name, tag
    rm -f "$work/archives/$1-$2.tar"
    "${buildah[@]}" push --quiet "localhost/$1:latest" "docker-archive:$work/archives/$1-$2.tar:docker.io/library/$1:$2"
}

export_image zkp-dataset-ledger "$tag"
export_image zkp-dataset-ledger-services "$tag"
if [ ! -e "$work/archives/pause-latest.tar" ]; then
    container=$("${buildah[@]}" from --pull-never localhost/debian-base)
    "${buildah[@]}" config --entrypoint '["sleep", "infinity"]' "$container"
    "${buildah[@]}" commit --quiet --rm "$container" localhost/pause
    export_image pause latest
fi
