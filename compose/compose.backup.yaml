# Backups of the server to an object store. Put the settings into backup.env beside this file (see backup.env.example).
#
#   docker compose -f compose/compose.yaml -f compose/compose.backup.yaml run --rm shepherd backup
#
# The commands backups, prune and restore run the same way. README.md has a timer.
services:
  shepherd:
    # `make image` builds it; it is in no registry.
    image: qdrant-shepherd:dev
    pull_policy: never
    # With a profile, `up` does not start it.
    profiles: [backup]
    env_file: ${QDRANT_BACKUP_ENV:-backup.env}
    environment:
      - SHEPHERD_URL=http://qdrant:6333
      - SHEPHERD_API_KEY=${QDRANT_API_KEY:-}
      - SHEPHERD_LOG_FORMAT=text
    read_only: true
    cap_drop: [ALL]
    security_opt:
      - no-new-privileges:true
