# Findings that `make scan` and `make scan-images` accept, in trivy's format. Those of govulncheck are in tools/vulncheck.
misconfigurations:
  - id: KSV-0036
    statement: shepherd calls the API server. Its token is projected into its own containers only.
    expired_at: 2027-06-30
  - id: KSV-0048
    statement: tend deletes pods of the release, and the growth hook creates its StatefulSet again.
    expired_at: 2027-06-30
  - id: KSV-0049
    statement: shepherd keeps its state and reports in ConfigMaps, which the Roles name.
    expired_at: 2027-06-30
  - id: KSV-01010
    statement: The matches are a shell variable named key, and an HTTP header.
    expired_at: 2027-06-30
  - id: KSV-0113
    statement: shepherd writes the Secrets of generated keys, certificates and tokens.
    expired_at: 2027-06-30
  - id: KSV-0125
    statement: Which registries are trusted is the user's policy. Every image can be set in the values.
    expired_at: 2027-06-30
