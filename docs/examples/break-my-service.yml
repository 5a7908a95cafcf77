# Copy this file to .github/workflows/ in your service's repository. Commit .distributed-lab/app.json,
# .distributed-lab/app-tests/ and the Distributed Lab tarball, in tools/.
# The commands have been run on Linux with local servers. The workflow has never run on GitHub.
name: Break My Service

on: [pull_request, workflow_dispatch]

permissions:
  contents: read

jobs:
  break:
    # dlab starts its own servers with the runner's Docker, so the job needs no `services`.
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # Each job runs a part of the scenarios and tests. Add numbers to finish sooner.
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
      # Also set the variables of .distributed-lab.secrets.json here, from the repository's secrets.
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: npm install --global ./tools/distributed-lab-*.tgz

      # Install what your service needs here, for example with actions/setup-java or `npm ci`.

      # A test with "knownFailure" fails this step only when it starts to pass.
      - name: Replay the regression tests
        if: hashFiles('.distributed-lab/app-tests/**') != ''
        run: dlab break --app .distributed-lab/app.json --replay --shard "$SHARD" --junit reports/replay.xml

      # Only a pass exits with 0. Add --strict to fail on advisory warnings too.
      - name: Search for new bugs
        run: dlab break --app .distributed-lab/app.json --shard "$SHARD" --junit reports/search.xml --html reports/finding.html

      # The HTML page contains the source files that the finding refers to.
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: break-my-service-${{ matrix.shard }}
          include-hidden-files: true
          path: |
            reports
            .distributed-lab/app-tests
