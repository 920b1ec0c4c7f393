package images

import "github.com/qdrant-shepherd/shepherd/internal/serverversion"

// QdrantPrevious is the latest patch of the minor version before that of the chart. Upgrades go over it.
const QdrantPrevious = "docker.io/qdrant/qdrant:v" + serverversion.Previous + "-unprivileged"

// QdrantOfLastRelease is the image of the last release that installs 1.19.
const QdrantOfLastRelease = "docker.io/qdrant/qdrant:v1.19.2-unprivileged"
