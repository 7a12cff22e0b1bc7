name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: write # Attach the files to a release.
  packages: write # Push the images.

jobs:
  release:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # Building images requires mounts, and the images for arm64 require an emulator.
      options: --privileged
    timeout-minutes: 120
    env:
      DOTNET_CLI_TELEMETRY_OPTOUT: 1
      IMAGE: ghcr.io/${{ github.repository }}
    steps:
      - name: Install the prerequisites of the actions
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install the build tools
        run: git config --global --add safe.directory "$PWD" && packaging/install-build-tools.sh
      - name: Build the downloads
        run: packaging/build-downloads.sh "$GITHUB_REF_NAME" "$IMAGE" artifacts/release
      - name: Push the images
        env:
          TOKEN: ${{ github.token }}
        run: |
          echo "$TOKEN" | buildah login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE%%/*}"
          packaging/push-images.sh "$IMAGE" artifacts/release
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          notes=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/reference/upgrade-notes.md
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --notes "[Upgrade notes]($notes)" artifacts/release/*
