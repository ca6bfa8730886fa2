# Publishes both packages from a tag `v1.2.3`: CONTRIBUTING.md, "Release".
name: publish

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+*']

permissions:
  contents: read

concurrency:
  group: publish
  cancel-in-progress: false

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: node:26-bookworm
      options: --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - run: node scripts/check-release.mjs "$GITHUB_REF_NAME"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: bash .ci/run

  release-tier:
    uses: ./.github/workflows/release-tier.yml

  publish:
    needs: [test, release-tier]
    runs-on: ubuntu-24.04
    environment: npm
    permissions:
      contents: write
      # npm trusts this workflow (trusted publishing), and signs where the packages come from.
      id-token: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm install --global npm@11
      - run: npm ci --ignore-scripts
      - run: npm audit --omit=dev
      # The statement of provenance is refused unless the manifest names the repository.
      - run: npm pkg set repository.type=git repository.url="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm pack
      - run: npm pack ./dist/package
      - run: node scripts/print-sbom.mjs > respcast.spdx.json
      - run: tar -xzf respcast-[0-9]*.tgz -C "$RUNNER_TEMP"
      - run: docker build -f "$RUNNER_TEMP/package/deploy/Dockerfile" -t respcast "$RUNNER_TEMP/package"
      - run: docker run --rm respcast version
      - run: docker save --output respcast-image.tar respcast && gzip respcast-image.tar
      - run: sha256sum respcast-*.tgz respcast-image.tar.gz respcast.spdx.json > SHA256SUMS
      # npm refuses a prerelease without a tag of its own.
      - if: contains(github.ref_name, '-')
        run: npm config set tag next
      # First the client, which has no dependencies: the README names both.
      - run: npm publish --provenance --access public ./respcast-client-*.tgz
      - run: npm publish --provenance --access public ./respcast-[0-9]*.tgz
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes respcast-*.tgz respcast-image.tar.gz respcast.spdx.json SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
