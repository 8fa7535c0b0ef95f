# Builds the files of a release when its tag is pushed. docs/reference/install.md describes the secret.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: buildpack-deps:bookworm-scm # Debian 12 with Git
      options: --privileged # the build for Windows enters a Debian root
    env:
      # The checkout belongs to another user. Git would refuse it, and the version would lack the commit's time.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
      CCACHE_DISABLE: 1 # nothing is compiled twice, and the disk is small
      QD_SIGNING_KEY: ${{ secrets.QD_SIGNING_KEY }} # if it is empty, ./qd package fails before it builds
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # The clients carry the nodes' archives, so arm64 comes first.
      - run: ./qd package --arch arm64
      - run: ./qd package --os windows
      - run: ./qd package
      - run: ./qd publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
