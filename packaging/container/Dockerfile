# An image that stands in the place of apache/kafka. In the root of a checkout:
#   docker build -t headwater -f packaging/container/Dockerfile .
FROM rust:1.95-trixie AS build
RUN apt-get update && apt-get install -y --no-install-recommends python3
COPY . /src
RUN cd /src && cargo build --locked --release -p headwater --features all-connectors
RUN cd /src && cp LICENSE target/release && packaging/notices.py >target/release/THIRD-PARTY-NOTICES.txt

FROM debian:trixie-slim
# Connectors need the CA certificates, and GSSAPI needs the Kerberos library. Health checks call curl, wget and nc.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libgssapi-krb5-2 curl wget netcat-openbsd && rm -r /var/lib/apt/lists/*
RUN --mount=type=bind,source=packaging/container,target=/image \
    --mount=type=bind,from=build,source=/src/target/release,target=/built \
    mkdir /tmp/image && cp -r /image/install.sh /image/confluent /image/run /image/defaults.properties /image/cluster /image/health /image/cub /image/ksql /image/nc /tmp/image && \
    cp /built/headwater /built/LICENSE /built/THIRD-PARTY-NOTICES.txt /tmp/image && \
    /tmp/image/install.sh && rm -r /tmp/image
USER appuser
EXPOSE 9092
VOLUME ["/etc/kafka/secrets", "/var/lib/kafka/data", "/mnt/shared/config"]
# Podman and Docker before 25 refuse --start-interval, so a short interval reports a start early.
HEALTHCHECK --start-period=60s --interval=10s --retries=9 CMD ["/etc/kafka/docker/health"]
CMD ["/etc/kafka/docker/run"]
