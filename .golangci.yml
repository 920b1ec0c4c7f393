# A short list: each linter here finds mistakes, not tastes.
version: "2"
run:
  # The slow layers compile under their tags too.
  build-tags: [e2e, compose, controlplane, record]
linters:
  default: none
  enable:
    - errcheck # an error that nobody looks at
    - govet # copies of locks, wrong format verbs, unreachable code
    - ineffassign # a value that is never read
    - staticcheck # wrong use of the library, deprecated calls
    - unused # code that nothing calls
    - depguard # what a binary must not carry; tests/project looks at what it imports indirectly
    - bodyclose # a response body that leaks a connection
    - errorlint # comparing wrapped errors with ==
    - contextcheck # a context that is dropped on the way
    - copyloopvar # a copy that Go 1.22 made needless
    - gocritic # suspicious constructs
    - misspell
    - nilerr # returning nil where an error was found
    - noctx # a request that nothing can cancel
    - revive # exported names without a comment
    - testifylint # assertions with their arguments swapped
    - unconvert
    - usetesting # os.MkdirTemp where t.TempDir cleans up
  settings:
    depguard:
      rules:
        # shepherd changes clusters with few rights: no SDK that manages a cloud, and nothing of the tests.
        shepherd:
          list-mode: lax
          files:
            - "**/cmd/shepherd/*.go"
            - "**/internal/{shepherd,clusterapi,clusterclient,collectionconfig,features,marks,serverversion,standby}/**"
            - "!**/internal/shepherd/shepherdtest/**"
            - "!**/tests/**"
            - "!$test"
          deny:
            - {pkg: github.com/aws, desc: shepherd carries no SDK of a cloud}
            - {pkg: github.com/Azure/azure-sdk-for-go/sdk/resourcemanager, desc: shepherd needs only Blob Storage}
            - {pkg: github.com/apache/arrow-go, desc: "azblob links it since v1.8.1, for listings that shepherd does not use"}
            - {pkg: cloud.google.com/go, desc: shepherd carries no SDK of a cloud}
            - {pkg: google.golang.org/api, desc: shepherd carries no SDK of a cloud}
            - {pkg: github.com/stretchr/testify, desc: this is for tests}
            - {pkg: github.com/gruntwork-io/terratest, desc: this is for tests}
            - {pkg: pgregory.net/rapid, desc: this is for tests}
            - {pkg: go.uber.org/goleak, desc: this is for tests}
            - {pkg: sigs.k8s.io/kind, desc: this is for tests}
            - {pkg: github.com/qdrant-shepherd/shepherd/tests, desc: this is for tests}
            - {pkg: github.com/qdrant-shepherd/shepherd/client/qdranttest, desc: this is for tests}
            - {pkg: github.com/qdrant-shepherd/shepherd/client/qdrantprocess, desc: this is for tests}
        rules-are-pure:
          list-mode: lax
          files: ["**/internal/shepherd/{decide,protocol,statusscreen}/**", "**/internal/{collectionconfig,marks}/**", "!$test"]
          deny:
            - {pkg: context, desc: "rules, formats and screens make no requests"}
            - {pkg: k8s.io/client-go, desc: "rules, formats and screens make no requests"}
            - {pkg: github.com/qdrant-shepherd/shepherd/internal/shepherd/tend, desc: "the loop depends on them, not the reverse"}
        # Imports go one way: shepherd uses backups and the standby, and all three use the packages below them.
        below-shepherd:
          list-mode: lax
          files: ["**/internal/{backup,standby,compare,clusterapi,clusterclient,collectionconfig,features,marks,serverversion}/**"]
          deny:
            - {pkg: github.com/qdrant-shepherd/shepherd/internal/shepherd, desc: "shepherd imports this package; move what both need below them"}
            - {pkg: k8s.io, desc: this package needs no Kubernetes}
        below-backups:
          list-mode: lax
          files: ["**/internal/{standby,compare,clusterapi,clusterclient,collectionconfig,features,marks,serverversion}/**"]
          allow: [github.com/qdrant-shepherd/shepherd/internal/backup/archive] # it reads the snapshots of shards
          deny:
            - {pkg: github.com/qdrant-shepherd/shepherd/internal/backup, desc: "use internal/clusterclient and internal/collectionconfig"}
        below-standby:
          list-mode: lax
          files: ["**/internal/{backup,compare,clusterapi,clusterclient,collectionconfig,features,marks,serverversion}/**"]
          deny:
            - {pkg: github.com/qdrant-shepherd/shepherd/internal/standby, desc: "use internal/marks"}
        # The client and its command run anywhere.
        client:
          list-mode: lax
          files:
            - "**/client/**"
            - "**/internal/dev/bench/**"
            - "**/internal/dev/wordvectors/**"
            - "!**/tests/**"
            - "!$test"
          deny:
            - {pkg: k8s.io, desc: the client does not need Kubernetes}
            - {pkg: sigs.k8s.io, desc: the client does not need Kubernetes}
            - {pkg: helm.sh/helm, desc: the client does not need Helm}
            - {pkg: github.com/aws, desc: the client carries no SDK of a cloud}
            - {pkg: github.com/Azure, desc: the client carries no SDK of a cloud}
            - {pkg: cloud.google.com/go, desc: the client carries no SDK of a cloud}
            - {pkg: google.golang.org/api, desc: the client carries no SDK of a cloud}
            - {pkg: github.com/gruntwork-io/terratest, desc: this is for tests}
            - {pkg: github.com/qdrant-shepherd/shepherd/tests, desc: this is for tests}
        # Backups alone speak S3 and encrypt.
        backups:
          list-mode: lax
          files: ["$all", "!**/internal/backup/**"]
          deny:
            - {pkg: github.com/minio/minio-go, desc: "only internal/backup speaks S3"}
            - {pkg: filippo.io/age, desc: "only internal/backup encrypts"}
        azure:
          list-mode: lax
          files: ["$all", "!**/internal/backup/store/*.go"]
          deny:
            - {pkg: github.com/Azure, desc: "only internal/backup/store speaks to Azure"}
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: error-strings
        - name: unused-parameter
    testifylint:
      # require inside collectors is what EventuallyWithT is for; assert on an error where the next line still tells something.
      disable: [go-require, require-error]
  exclusions:
    rules:
      - path: _test\.go
        linters: [noctx, contextcheck]
      # Examples read as what a user writes.
      - path: example_test\.go
        linters: [errcheck]
formatters:
  enable: [gofmt, goimports]
