# Works on the queue of long tests, and commits its record. So each night continues where the last one stopped.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
concurrency: nightly
permissions:
  contents: read
jobs:
  queue:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: node:24-bookworm # the judges and the check of deploy need Debian 12
      options: --privileged --init --cgroupns=host # for namespaces, mounts and cgroups
      volumes:
        - /mnt/tmp:/tmp # the runner's large disk, since one test needs 46 GB
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # older releases are installed from the history
      - run: |
          git config --global --add safe.directory "$PWD"
          git config --global --add safe.directory "$PWD/.git"
          chmod 1777 /tmp
          apt-get -qq update
          apt-get -qq install --no-install-recommends bubblewrap chromium debootstrap fonts-dejavu-core iproute2 \
            nginx openssh-client pkg-config prometheus python3-redis qemu-system-x86 redis-server redis-tools \
            strace systemd util-linux-extra valgrind
      - uses: mamba-org/setup-micromamba@v3
      - run: |
          micromamba create -y -p "$RUNNER_TEMP/tools" -c conda-forge docker-compose etcd \
            kubernetes-client=1.34 kubernetes-server=1.34 minio-server rclone 'seaweedfs>=4.18'
          echo "$RUNNER_TEMP/tools/bin" >> "$GITHUB_PATH"
      # Tests limit nodes in cgroups below their own. With version 2, only processes of the root cgroup can do that.
      - run: |
          echo $$ > /sys/fs/cgroup/cgroup.procs
          echo "+cpu +io +memory" > /sys/fs/cgroup/cgroup.subtree_control
          npm run test:full -- --minutes 300
        timeout-minutes: 340
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: results
          path: |
            tests/full/record.txt
            tests/*/results
  # The queue's guest has stand-ins for the base images. The runner's own Docker pulls the real ones.
  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: sudo env "PATH=$PATH" npm run deploy:check -- real-compose real-images
  # A job of its own, so that the packages which the tests install never run beside a token that can push.
  record:
    needs: queue
    if: always()
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v7
        with:
          name: results
          path: ${{ runner.temp }}/results
      - run: |
          cp "$RUNNER_TEMP/results/full/record.txt" tests/full/record.txt
          if git diff --quiet; then exit 0; fi
          git config user.name "github-actions[bot]"
          git config user.email "github-actions[bot]@users.noreply.github.com"
          git commit -m "Record the nightly tests" tests/full/record.txt
          git pull --rebase
          git push
