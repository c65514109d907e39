# One image with all programs of Isthmus; deploy/image.sh builds it from programs that are built already.
#
# The base needs a glibc that is at least as new as that of the machine which built the programs.
ARG BASE=debian:trixie-slim
FROM ${BASE}

# `nft`, iptables and `ip` are what the init container of a sidecar captures with; `curl` is there for people who look for a failure.
RUN command -v nft && command -v iptables-legacy && command -v ip && command -v curl || { apt-get update && apt-get install -y --no-install-recommends ca-certificates curl iproute2 iptables nftables && rm -rf /var/lib/apt/lists/*; }

COPY programs/ /usr/local/bin/

# Capture tells the sidecar apart by this user. Nothing needs root or a writable root file system.
USER 1337:1337
