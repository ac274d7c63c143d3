name: platform
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "0 6 * * *"
concurrency: platform-${{ github.ref }}
jobs:
  platform:
    # The runner has `headwater`, reaches the cluster, and has its files in /etc/platform.
    runs-on: self-hosted
    env:
      OPTIONS: --command-config /etc/platform/client.properties --services-url https://kafka.example.com:9021
    steps:
      - uses: actions/checkout@v4
      - name: Try the files on a temporary node
        run: ./check
      - name: Show the plan
        if: github.event_name == 'pull_request'
        run: headwater apply platform --check $OPTIONS || test $? = 3
      - name: Apply
        if: github.event_name == 'push'
        run: headwater apply platform --prune --secrets /etc/platform/secrets $OPTIONS
      - name: Fail on drift
        if: github.event_name == 'schedule'
        run: headwater apply platform --check $OPTIONS
