# npm run pack -- --to deploy/run/packed
# docker build --tag shop:0.9.0 deploy/run
FROM node:24-slim

# Your service, as it was. For an image without Node, see python/Dockerfile.
COPY shop/package.json /app/
COPY shop/server.mjs /app/
COPY shop/migrate.mjs /app/migrate
RUN chmod 644 /app/* && chmod 755 /app/migrate \
  && npm install --prefix /app --ignore-scripts --cache /tmp/cache && rm -r /tmp/cache
ENV NPM_CONFIG_UPDATE_NOTIFIER=false HOME=/app

# distkv. The program is a bundle that contains Effect, so it needs no peer dependencies.
COPY packed/distkv-[0-9]*.tgz /tmp/install/
RUN npm install --global --ignore-scripts --legacy-peer-deps --cache /tmp/install/cache /tmp/install/distkv-*.tgz \
  && rm -r /tmp/install \
  && install --directory --owner 1000 --group 1000 --mode 700 /var/lib/distkv
ENV DISTKV_DATA_DIR=/var/lib/distkv
# Redis needs none of the store's history, which each new replica downloads.
ENV DISTKV_LIMITS_HISTORY_BYTES=8MiB

USER 1000:1000

# The service, and SSH for its replicas. The Redis port stays on loopback.
EXPOSE 3000 12000

# distkv passes the stop signal on to the program below npm, so the container needs no init.
ENTRYPOINT ["distkv", "run", "--"]
CMD ["npm", "--prefix", "/app", "start"]
