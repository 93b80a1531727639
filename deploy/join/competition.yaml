# Lets a competition's validator create its sandbox, which Docker's default profiles forbid. Needs Compose 2.
#
#   docker compose -f compose.yaml -f competition.yaml up -d
---
services:
  node:
    security_opt: [seccomp=unconfined, apparmor=unconfined, systempaths=unconfined]
