# TLS for the server. The directory needs tls.crt, tls.key and ca.crt, which the user in the container can read.
#
#   docker compose -f compose/compose.yaml -f compose/compose.tls.yaml up -d --wait
#
# REST and dashboard: https://127.0.0.1:6333. It does not work together with the proxy and the monitoring, which connect
# without TLS.
services:
  qdrant:
    environment:
      - QDRANT__SERVICE__ENABLE_TLS=true
      - QDRANT__TLS__CERT=/qdrant/tls/tls.crt
      - QDRANT__TLS__KEY=/qdrant/tls/tls.key
      - QDRANT__TLS__CA_CERT=/qdrant/tls/ca.crt
    volumes:
      - ${QDRANT_TLS_DIRECTORY:-./tls}:/qdrant/tls:ro,z
    healthcheck:
      # The image has no TLS client. The port opens when all collections are loaded.
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/6333"]

  nginx:
    environment:
      # nginx serves the server's certificate. It does not verify the server, whose name that certificate need not have.
      NGINX_LISTEN: >-
        listen 6333 ssl; set $$qdrant https://qdrant;
        ssl_certificate /qdrant/tls/tls.crt; ssl_certificate_key /qdrant/tls/tls.key;
    volumes:
      - ${QDRANT_TLS_DIRECTORY:-./tls}:/qdrant/tls:ro,z
