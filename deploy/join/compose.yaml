# One node that joins a subnet by invitation. Build the image as the Dockerfile says, put the variables into
# a file .env here, and run `docker compose up -d`. entrypoint.sh describes the variables.
#
# The volume has the node's keys. With GANGLION_PASSWORD_FILE in place of GANGLION_COLDKEY, they include the key to your
# rewards, so back them up: `down -v` deletes them.
---
services:
  node:
    image: ${GANGLION_IMAGE:-ganglion:python}
    environment:
      GANGLION_INVITATION: ${GANGLION_INVITATION:?set it to the invitation}
      GANGLION_ROLE: ${GANGLION_ROLE:?set it to miner, validator or observer}
      GANGLION_ALLOW_CODE: ${GANGLION_ALLOW_CODE:-}
      GANGLION_COLDKEY: ${GANGLION_COLDKEY:-}
      GANGLION_PASSWORD_FILE: ${GANGLION_PASSWORD_FILE:-}
      GANGLION_NAME: ${GANGLION_NAME:-}
      GANGLION_STAKE: ${GANGLION_STAKE:-}
      GANGLION_SUBMIT: ${GANGLION_SUBMIT:-}
      GANGLION_WORKER_URL: ${GANGLION_WORKER_URL:-}
      GANGLION_EXTERNAL: ${GANGLION_EXTERNAL:-}
      GANGLION_API: 0.0.0.0:7880
    ports:
      - "${GANGLION_PEER_PORT:-7800}:7800"
      - "127.0.0.1:${GANGLION_PORT:-7880}:7880"
      - "127.0.0.1:${GANGLION_METRICS_PORT:-9780}:9780"
    volumes:
      - data:/var/lib/ganglion
      # For GANGLION_PASSWORD_FILE=/run/password. User 65532 must be able to read the file.
      # - ./password:/run/password:ro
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
