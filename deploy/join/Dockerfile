# An image with Python and bubblewrap that joins any subnet; entrypoint.sh lists its variables.
#
#   cp "$(command -v ganglion)" deploy/join/
#   docker build -t ganglion:python deploy/join
#
# RUNTIME can be any Debian or Ubuntu image with python3 and its venv module. If it has bubblewrap and tini,
# nothing is installed, so the build needs no network.
ARG RUNTIME=docker.io/library/python:3.12-slim-trixie

FROM ${RUNTIME}
USER 0:0
# The data directory is group-writable, so that the container also runs under another user id.
# Triton and torch.compile run a C or C++ compiler when a model loads.
# hadolint ignore=DL3008
RUN if ! { command -v bwrap && command -v tini; }; then \
        apt-get update \
        && apt-get install --yes --no-install-recommends bubblewrap g++ tini \
        && rm -rf /var/lib/apt/lists/*; \
    fi \
 && install -d -m 0770 -o 65532 -g 65532 /var/lib/ganglion
COPY ganglion entrypoint.sh /usr/local/bin/
USER 65532:65532
# Fails if the executable needs another processor or a newer C library.
RUN ganglion --version
ENV HOME=/var/lib/ganglion/home \
    USER=ganglion \
    GANGLION_HOME=/var/lib/ganglion \
    GANGLION_LISTEN=/ip4/0.0.0.0/tcp/7800,/ip6/::/tcp/7800 \
    GANGLION_METRICS=0.0.0.0:9780
VOLUME ["/var/lib/ganglion"]
EXPOSE 7800 7880 9780
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 CMD ["ganglion", "status", "--live"]
# tini collects the processes that workers and sandboxes leave behind.
ENTRYPOINT ["tini", "-s", "--", "sh", "/usr/local/bin/entrypoint.sh"]
