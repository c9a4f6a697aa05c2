# npm run pack -- --to deploy/service/packed
# docker build --tag shop:0.9.0 deploy/service
FROM node:24-slim

COPY packed/distkv-promises-*.tgz /tmp/install/
RUN npm install --prefix /app --ignore-scripts --cache /tmp/install/cache express@5 /tmp/install/distkv-promises-*.tgz \
  && rm -r /tmp/install \
  && install --directory --owner 1000 --group 1000 --mode 700 /var/lib/shop
COPY server.mjs /app/
RUN chmod 644 /app/server.mjs

USER 1000:1000

# The service, and SSH for its replicas.
EXPOSE 3000 12000

# Node itself, because npm and shells do not pass the stop signal on.
CMD ["node", "/app/server.mjs"]
