# Creates the collections and aliases of a values file at each start. QDRANT_VALUES names the file.
#
#   docker compose -f compose/compose.yaml -f compose/compose.applications.yaml up --detach
#
# `run --rm applications` with `token NAME`, `expire` or `erase` runs the other commands on the same file.
services:
  qdrant:
    environment:
      - QDRANT__SERVICE__JWT_RBAC=true
  applications:
    # `make image` builds it; it is in no registry.
    image: qdrant-shepherd:dev
    pull_policy: never
    command: [apply]
    depends_on:
      qdrant: {condition: service_healthy}
    environment:
      - SHEPHERD_URL=http://qdrant:6333
      - SHEPHERD_API_KEY=${QDRANT_API_KEY:-}
      - SHEPHERD_FILE=/values.yaml
    volumes:
      - type: bind
        source: ${QDRANT_VALUES:-../values/values-applications.yaml}
        target: /values.yaml
        read_only: true
    read_only: true
    cap_drop: [ALL]
    security_opt:
      - no-new-privileges:true
