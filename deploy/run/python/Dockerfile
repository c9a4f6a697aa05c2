# npm run pack -- --standalone --to deploy/run/python/packed
# docker build --tag shop:0.9.0 deploy/run/python
#
# The base needs no Node. It needs a recent glibc, which Python's slim images have too, and Alpine lacks.
FROM debian:12-slim

# Your service, as it was.
RUN apt-get update && apt-get install --yes --no-install-recommends python3-redis && rm -r /var/lib/apt/lists/*
COPY server.py /app/
COPY migrate.py /app/migrate
RUN chmod 755 /app/*

# distkv, with its own Node. ADD unpacks the archive as /opt/distkv, which other images can take with COPY --from.
ADD packed/distkv-*-linux-*.tar.gz /opt/
RUN ln --symbolic /opt/distkv/bin/distkv /usr/local/bin/distkv \
  && install --directory --owner 1000 --group 1000 --mode 700 /var/lib/distkv
ENV DISTKV_DATA_DIR=/var/lib/distkv
# Redis needs none of the store's history, which each new replica downloads.
ENV DISTKV_LIMITS_HISTORY_BYTES=8MiB

USER 1000:1000

# This fails the build if distkv cannot run on the base image.
RUN NODE_DISABLE_COMPILE_CACHE=1 distkv --version

# The service, and SSH for its replicas. The Redis port stays on loopback.
EXPOSE 3000 12000

ENTRYPOINT ["distkv", "run", "--"]
CMD ["python3", "/app/server.py", "0.0.0.0", "3000"]
