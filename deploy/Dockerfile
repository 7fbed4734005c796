# The server, with every sink, as an image: docker build -f deploy/Dockerfile -t postrider .
# After `cargo xtask package`, add `--build-context program=target/portable` to use the packages'
# program instead of compiling it again.
FROM python:3.15-slim-trixie AS build
COPY --from=node:26-trixie-slim /usr/local /usr/local
COPY --from=rust:1.100-slim-trixie /usr/local /usr/local
ENV RUSTUP_HOME=/usr/local/rustup CARGO_HOME=/usr/local/cargo PATH=/usr/local/cargo/bin:$PATH
RUN apt-get update && apt-get install --yes --no-install-recommends gcc libatomic1 libc6-dev
WORKDIR /src
COPY . .
# The task installs what else it needs: Zig, and make and Perl for the Kafka client.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/src/target \
    cargo xtask package program && cp -R target/portable /portable

FROM scratch AS program
COPY --from=build /portable /

FROM debian:bookworm-slim
# The system's authorities, for TLS to brokers and collectors and for sslrootcert=system.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates \
    && rm -rf /var/lib/apt/lists/*
COPY --from=program /postrider /usr/local/bin/postrider
COPY --from=program /licenses /usr/share/doc/postrider
USER 65534:65534
EXPOSE 8340
# Otherwise glibc keeps the memory of large events, for each thread.
ENV MALLOC_MMAP_THRESHOLD_=4194304
# Other containers reach it by its address; without a token it answers none of them.
ENV POSTRIDER_LISTEN=0.0.0.0:8340 POSTRIDER_LOG=info POSTRIDER_LOG_FORMAT=json
STOPSIGNAL SIGTERM
ENTRYPOINT ["postrider"]
CMD ["serve", "--migrate"]
