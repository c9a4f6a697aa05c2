# npm run pack -- --to deploy/packed
# docker build --tag distkv:0.9.0 deploy
FROM node:24-slim

# The program is a bundle that contains Effect, so it needs no peer dependencies. LMDB comes prebuilt.
COPY packed/distkv-[0-9]*.tgz /tmp/install/
RUN npm install --global --ignore-scripts --legacy-peer-deps --cache /tmp/install/cache /tmp/install/distkv-*.tgz \
  && rm -r /tmp/install \
  && install --directory --owner 1000 --group 1000 --mode 700 /var/lib/distkv
COPY healthcheck.mjs /usr/local/lib/healthcheck.mjs
RUN chmod 644 /usr/local/lib/healthcheck.mjs

# A number, because Kubernetes cannot tell from a name that the user is not root.
USER 1000:1000
ENV DISTKV_DATA_DIR=/var/lib/distkv
# Mount a named volume here. Otherwise the data is in an anonymous one, which docker run --rm deletes.
VOLUME /var/lib/distkv

# HTTP for clients, and SSH for replicas. HTTP stays on loopback until DISTKV_HTTP is set.
EXPOSE 11000 12000

# Not /readyz: some engines restart an unhealthy container or leave it out of DNS, and then no quorum could form.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=6 \
  CMD ["node", "/usr/local/lib/healthcheck.mjs", "/livez"]

ENTRYPOINT ["distkv"]
# The node serves once it has DISTKV_PEERS and a secret, or DISTKV_BOOTSTRAP_IF_NEW=true for a single node.
CMD ["start"]
