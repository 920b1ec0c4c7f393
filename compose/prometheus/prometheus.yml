global:
  scrape_interval: 15s
  evaluation_interval: 15s

# kubernetes.yaml in the same directory is not loaded, because its metrics come from a kubelet.
rule_files:
  - /etc/prometheus/rules/qdrant.yaml

scrape_configs:
  # The alert rules select job="qdrant".
  - job_name: qdrant
    scrape_timeout: 10s
    static_configs:
      - targets: ["qdrant:6336"]
        # Legends and alerts name a server by this label.
        labels: {pod: qdrant}
