# SPDX-License-Identifier: BSD-3-Clause
# An image with rooms and its site (docs/guides/production.md). In the top folder of the repository:
#   docker build -f examples/rooms/deploy/Dockerfile -t rooms:1 .
ARG BASE=debian:12-slim

FROM ${BASE} AS build
ARG DEBIAN_FRONTEND=noninteractive
WORKDIR /src
COPY tools/packages.txt tools/toolchain tools/
RUN apt-get update \
 && apt-get satisfy -y --no-install-recommends "$(awk '$1 == "build" { printf "%s, ", $2 }' tools/packages.txt) dpkg-dev"
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN tools/toolchain /opt/toolchain
COPY . .
RUN PATH=/opt/toolchain/bin:$PATH cmake --preset release
# Each job can take 3 GB of memory.
ARG JOBS=2
RUN PATH=/opt/toolchain/bin:$PATH cmake --build build/release --target rooms -j "${JOBS}"
# Lists the packages with the libraries that the program needs. dpkg-shlibdeps insists on a file debian/control.
WORKDIR /out
RUN install -s /src/build/release/bin/rooms . \
 && mkdir debian && touch debian/control \
 && dpkg-shlibdeps --ignore-missing-info -Tpackages rooms && sed -i 's/^shlibs:Depends=//' packages

FROM ${BASE}
ARG DEBIAN_FRONTEND=noninteractive
COPY --from=build /out/packages /usr/local/share/rooms/
# Without ca-certificates, the program cannot fetch the keys of the OpenID provider.
RUN apt-get update \
 && apt-get satisfy -y --no-install-recommends "$(cat /usr/local/share/rooms/packages), ca-certificates" \
 && apt-get clean && rm -rf /var/lib/apt/lists/* \
 && groupadd --gid 10001 rooms && useradd --uid 10001 --gid rooms --home-dir /var/lib/rooms rooms \
 && install -d -m 700 -o rooms -g rooms /var/lib/rooms
COPY --from=build /out/rooms /usr/local/bin/
# The program needs the runtime of its compiler, which is newer than Debian's, and looks for it in this folder.
COPY --from=build /opt/toolchain/gcc/lib/libstdc++.so.6 /opt/toolchain/gcc/lib/libgcc_s.so.1 /opt/toolchain/gcc/lib/
COPY examples/rooms/www /usr/local/share/rooms/www
# Numbers, so that Kubernetes can tell that the user is not root.
USER 10001:10001
ENV TROUPE_PUBLIC_LISTEN=[::]:8443
ENV TROUPE_PUBLIC_CERTIFICATE=/etc/rooms/tls/tls.crt
ENV TROUPE_PUBLIC_KEY=/etc/rooms/tls/tls.key
ENV TROUPE_PUBLIC_SITE=/usr/local/share/rooms/www
EXPOSE 8443
ENTRYPOINT ["/usr/local/bin/rooms"]
CMD ["node", "--no-repl", "--data", "/var/lib/rooms", "--api", "127.0.0.1:4080"]
