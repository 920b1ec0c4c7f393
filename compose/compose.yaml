# A single Qdrant server for development and testing.
#
#   docker compose -f compose/compose.yaml up -d --wait
#
# REST and dashboard: http://127.0.0.1:6333 and http://127.0.0.1:6333/dashboard, gRPC: 127.0.0.1:6334.
# .env.example describes every ${VARIABLE:-default} below. To change one, copy that file to .env and edit it.
name: qdrant

services:
  qdrant:
    image: docker.io/qdrant/qdrant:v1.19.2-unprivileged
    # Run Qdrant as process 1, so that it shuts down cleanly. The default command of the image, entrypoint.sh, runs
    # Qdrant as a child process and exits on SIGTERM, which kills Qdrant. Do not set `init: true`, for the same reason.
    # Qdrant takes an empty key for none, and would accept every request. So the command removes the keys that are not
    # set, and warns of an empty one.
    # Each segment opens dozens of files, so the command raises their limit to the most that Docker allows. A fixed number
    # under `ulimits` would keep the container from starting where Docker allows fewer.
    command:
      - bash
      - -c
      - >-
        for key in QDRANT__SERVICE__{,ALT_,READ_ONLY_}API_KEY;
        do [[ $${!key} =~ [^[:space:]](.*[^[:space:]])? ]] && export "$$key=$${BASH_REMATCH[0]}"; done;
        case "$$QDRANT__SERVICE__API_KEY" in
        'not set') unset QDRANT__SERVICE__API_KEY ;;
        '') echo 'warning: QDRANT_API_KEY is empty, so the server accepts every request' >&2; unset QDRANT__SERVICE__API_KEY ;;
        esac;
        [ -n "$$QDRANT__SERVICE__ALT_API_KEY" ] || unset QDRANT__SERVICE__ALT_API_KEY;
        [ -n "$$QDRANT__SERVICE__READ_ONLY_API_KEY" ] || unset QDRANT__SERVICE__READ_ONLY_API_KEY;
        ulimit -n hard;
        [ -z "$$QDRANT_NOFILE" ] || ulimit -n "$$QDRANT_NOFILE" ||
        echo "cannot apply QDRANT_NOFILE=$$QDRANT_NOFILE: using $$(ulimit -n), the most that Docker allows" >&2;
        exec ./qdrant
    restart: unless-stopped
    # Qdrant waits up to 30 s for running requests before it stops.
    stop_grace_period: 60s
    environment:
      # Only the forms `-` and `:-`, which every version of docker compose and podman-compose understands. A server that is
      # started without the command above has the key `not set`, and refuses all requests.
      - QDRANT__SERVICE__API_KEY=${QDRANT_API_KEY-not set}
      - QDRANT__SERVICE__ALT_API_KEY=${QDRANT_ALT_API_KEY:-}
      - QDRANT__SERVICE__READ_ONLY_API_KEY=${QDRANT_READ_ONLY_API_KEY:-}
      # With CORS, any web page in your browser could read and delete the collections of a server without a key.
      - QDRANT__SERVICE__ENABLE_CORS=${QDRANT_CORS:-false}

      # Defaults of new collections. Qdrant stores them with a collection when it is created, so a change here does not
      # affect existing collections.
      - QDRANT__STORAGE__HNSW_INDEX__M=${QDRANT_HNSW_M:-48}
      - QDRANT__STORAGE__HNSW_INDEX__EF_CONSTRUCT=${QDRANT_HNSW_EF_CONSTRUCT:-512}
      # Both thresholds are the size of the vectors in one segment, in KiB. 20,000 vectors x 768 dimensions x 4 bytes are
      # 60,000 KiB, all in 1 shard with 1 segment, which then leaves at most a sixth of them without a graph.
      - QDRANT__STORAGE__HNSW_INDEX__FULL_SCAN_THRESHOLD_KB=${QDRANT_FULL_SCAN_THRESHOLD_KB:-10000}
      - QDRANT__STORAGE__OPTIMIZERS__INDEXING_THRESHOLD_KB=${QDRANT_INDEXING_THRESHOLD_KB:-10000}
      - QDRANT__STORAGE__OPTIMIZERS__DEFAULT_SEGMENT_NUMBER=1

      - QDRANT__STORAGE__PERFORMANCE__MAX_SEARCH_THREADS=${QDRANT_MAX_SEARCH_THREADS:-4}
      - QDRANT_NOFILE=${QDRANT_NOFILE:-}

      - QDRANT__LOG_LEVEL=${QDRANT_LOG_LEVEL:-INFO}
      - QDRANT__LOGGER__FORMAT=json
      - QDRANT__TELEMETRY_DISABLED=true
      # Serve metrics without a key. The port is not published, so only containers on this network can connect.
      - QDRANT__SERVICE__METRICS_PORT=6336
      # Qdrant creates this file after startup. The default location is on the root file system, which is read-only.
      - QDRANT_INIT_FILE_PATH=/tmp/.qdrant-initialized
    ports:
      - "127.0.0.1:${QDRANT_HTTP_PORT:-6333}:6333"
      - "127.0.0.1:${QDRANT_GRPC_PORT:-6334}:6334"
    volumes:
      - storage:/qdrant/storage
      - snapshots:/qdrant/snapshots
    healthcheck:
      # The image has no curl. /readyz needs no key and responds only after all collections are loaded.
      test:
        - CMD
        - bash
        - -c
        - >-
          exec 3<>/dev/tcp/127.0.0.1/6333
          && printf 'GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
          && read -r _ status _ <&3
          && [ "$$status" = 200 ]
      # The first check runs after one interval. start_interval would shorten that, but Docker before 25.0 rejects it.
      interval: 30s
      timeout: 10s
      retries: 3
      # Large collections take a while to load. Failures during this time do not count.
      start_period: 120s
    deploy:
      resources:
        limits:
          cpus: "${QDRANT_CPUS:-2}"
          memory: ${QDRANT_MEMORY:-4G}
    read_only: true
    tmpfs:
      - /tmp:size=64m
    cap_drop: [ALL]
    security_opt:
      - no-new-privileges:true
    logging:
      # Limit the log size: Qdrant logs one line per request.
      driver: json-file
      options:
        max-size: 10m
        max-file: "3"

volumes:
  storage:
  snapshots:
