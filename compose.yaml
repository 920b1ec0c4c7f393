# `docker compose up` in the root of a clone runs the project of compose/compose.yaml, with its volumes and compose/.env.
name: qdrant
include:
  - compose/compose.yaml
