# In a clone, or in the unpacked tarball: docker build -f deploy/Dockerfile -t respcast .
FROM node:26-bookworm-slim AS build
WORKDIR /src
# The tarball is already built, and has no lockfile.
COPY package*.json ./
RUN if [ -f package-lock.json ]; then npm ci --ignore-scripts; \
  else npm pkg delete devDependencies && npm install --ignore-scripts --no-package-lock; fi
COPY . .
RUN if [ -d server ]; then npm run build && npm prune --omit=dev --ignore-scripts; fi \
  && rm -rf dist/cjs dist/package

FROM node:26-bookworm-slim
# jemalloc returns memory after a flood, which glibc's allocator keeps.
RUN apt-get update && apt-get install -y --no-install-recommends libjemalloc2 && rm -rf /var/lib/apt/lists/*
ENV LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=background_thread:true,dirty_decay_ms:1000
ENV NODE_ENV=production
RUN groupadd --gid 10001 respcast \
  && useradd --uid 10001 --gid 10001 --no-create-home --shell /usr/sbin/nologin respcast \
  && install -d -o respcast -g respcast -m 700 /var/lib/respcast
WORKDIR /opt/respcast
COPY --from=build /src/package.json /src/LICENSE ./
COPY --from=build /src/node_modules ./node_modules
COPY --from=build /src/dist ./dist
COPY --from=build /src/deploy/entrypoint.sh /usr/local/bin/respcast
# The files have the modes of the build context, which may be private or come from Windows.
RUN chmod 755 /usr/local/bin/respcast && find . -path ./node_modules -prune -o ! -perm -o=r -exec chmod a+rX {} +
USER 10001:10001
VOLUME /var/lib/respcast
EXPOSE 6380 8080 8081
# Swarm and some platforms replace an unhealthy container, so an outage of the upstream must not count.
HEALTHCHECK --interval=10s --timeout=4s --start-period=10s --retries=2 \
  CMD ["respcast", "healthcheck", "--healthz"]
ENTRYPOINT ["respcast"]
CMD []
