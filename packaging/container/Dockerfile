# A drop-in for the images "zookeeper", bitnami/zookeeper and confluentinc/cp-zookeeper: the same variables,
# volumes and ports.
# Build from the repository:  docker build -f packaging/container/Dockerfile -t zoon .

# The executable is compiled here, so that it is for Linux and for this processor, on whichever system Docker
# runs. build.sh replaces this stage by a directory with the same three files.
FROM node:26-bookworm-slim AS build
WORKDIR /zoon
COPY . .
RUN npm run build && node_modules/.bin/bun packaging/notices.ts > NOTICES.txt

FROM debian:bookworm-slim
# Probes that were written for the other images call these programs.
RUN apt-get update && apt-get install -y --no-install-recommends curl netcat-openbsd openssl procps wget \
  && apt-get clean && rm -rf /var/lib/apt/lists/*
# Docker and OpenShift put a user who is not in /etc/passwd into the group root.
RUN groupadd -g 1000 zookeeper && useradd -u 1000 -g zookeeper -m zookeeper \
  && install -d -o zookeeper -g root -m 775 /conf /data /datalog /logs
COPY --from=build /zoon/dist/zoon /usr/local/bin/zoon
COPY --from=build /zoon/LICENSE /zoon/NOTICES.txt /usr/share/doc/zoon/
# The last line has the names that Bitnami's chart calls.
RUN zoon install-links /usr/local/bin && mkdir -p /opt/bitnami/scripts/zookeeper \
  && for name in /docker-entrypoint.sh /entrypoint.sh /run.sh /opt/bitnami/scripts/zookeeper/entrypoint.sh \
  /opt/bitnami/scripts/zookeeper/run.sh /opt/bitnami/scripts/zookeeper/healthcheck.sh; do ln -s /usr/local/bin/zoon $name; done
# Confluent's chart calls this file from a shell.
RUN mkdir -p /etc/confluent/docker && printf '#!/bin/sh\nexec /usr/local/bin/zoon container\n' > /etc/confluent/docker/run \
  && chmod 755 /etc/confluent/docker/run
ENV ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_LOG_DIR=/logs ZOOCFGDIR=/conf
# Started as root, the entry point gives the volumes to this user and continues as it.
ENV ZOO_USER=zookeeper
VOLUME ["/data", "/datalog", "/logs"]
EXPOSE 2181 2888 3888 8080
# No start period: a user's own check would inherit it, and could not fail until its end.
HEALTHCHECK --interval=5s --retries=18 CMD ["zoon", "health"]
ENTRYPOINT ["zoon", "container"]
