# The node image with what a competition's validator needs: bubblewrap, a shell and Python.
#
#   docker build -f deploy/Dockerfile -t ganglion:local .
#   docker build -f deploy/competition.Dockerfile -t ganglion:competition PROJECT
#
# PROJECT holds validator.py, runner.py and a requirements.txt that includes the SDK. Docker's default
# profiles forbid namespaces and mounts, so add these options to `docker run`:
#
#   --init --cap-drop ALL --security-opt no-new-privileges --security-opt seccomp=unconfined
#   --security-opt apparmor=unconfined --security-opt systempaths=unconfined
ARG NODE=ganglion:local
ARG RUNTIME=docker.io/library/python:3.12-slim-bookworm

FROM ${NODE} AS node

FROM ${RUNTIME}
RUN apt-get update \
 && apt-get install --yes --no-install-recommends bubblewrap \
 && rm -rf /var/lib/apt/lists/*
COPY . /opt/competition
WORKDIR /opt/competition
RUN pip install --no-cache-dir -r requirements.txt
COPY --from=node /usr/local/bin/ganglion /usr/local/bin/ganglion
COPY --from=node --chown=65532:65532 /var/lib/ganglion /var/lib/ganglion
USER 65532:65532
ENV TMPDIR=/var/lib/ganglion \
    GANGLION_DATA_DIR=/var/lib/ganglion/node \
    GANGLION_HOME=/var/lib/ganglion \
    GANGLION_MANIFEST=/etc/ganglion/subnet.toml \
    GANGLION_HOTKEY=/run/secrets/hotkey.json \
    GANGLION_LISTEN=/ip4/0.0.0.0/tcp/7800,/ip6/::/tcp/7800 \
    GANGLION_LOG_FORMAT=json \
    GANGLION_WORKER_COMMAND="python3 validator.py" \
    GANGLION_RUNNER_COMMAND="python3 runner.py"
VOLUME ["/var/lib/ganglion"]
EXPOSE 7800 7880
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 \
    CMD ["/usr/local/bin/ganglion", "status", "--live"]
ENTRYPOINT ["/usr/local/bin/ganglion"]
CMD ["run", "--init"]
