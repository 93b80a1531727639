# One node that joins a subnet by invitation. Build the image as the Dockerfile says, put the variables into
# a file .env here, and run `docker compose up -d`. entrypoint.sh describes the variables.
#
# The volume has the node's keys. Without GANGLION_COLDKEY, `down -v` deletes the only key to your rewards.
---
services:
  node:
    image: ${GANGLION_IMAGE:-ganglion:python}
    environment:
      GANGLION_INVITATION: ${GANGLION_INVITATION:?set it to the invitation}
      GANGLION_ROLE: ${GANGLION_ROLE:?set it to miner, validator or observer}
      GANGLION_ALLOW_CODE: ${GANGLION_ALLOW_CODE:-}
      GANGLION_COLDKEY: ${GANGLION_COLDKEY:-}
      GANGLION_NAME: ${GANGLION_NAME:-}
      GANGLION_STAKE: ${GANGLION_STAKE:-}
      GANGLION_SUBMIT: ${GANGLION_SUBMIT:-}
      GANGLION_WORKER_URL: ${GANGLION_WORKER_URL:-}
      GANGLION_EXTERNAL: ${GANGLION_EXTERNAL:-}
      # Set it to true for a validator, which then waits for a peer if it starts on an empty volume.
      GANGLION_WAIT_IF_EMPTY: ${GANGLION_WAIT_IF_EMPTY:-}
      GANGLION_API: 0.0.0.0:7880
    ports:
      - "${GANGLION_PEER_PORT:-7800}:7800"
      - "127.0.0.1:${GANGLION_PORT:-7880}:7880"
      - "127.0.0.1:${GANGLION_METRICS_PORT:-9780}:9780"
    volumes: ["data:/var/lib/ganglion"]
    read_only: true
    tmpfs: ["/tmp:size=256m,mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "3"}

volumes:
  data:
