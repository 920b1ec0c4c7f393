package store

import (
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/assert"
)

func TestWhichClassesCanBeReadAtOnce(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for name, c := range map[string]struct {
		info     minio.ObjectInfo
		endpoint string
		want     Access
	}{
		"none":                     {want: Ready},
		"instant retrieval":        {info: minio.ObjectInfo{StorageClass: "GLACIER_IR"}, want: Ready},
		"flexible retrieval":       {info: minio.ObjectInfo{StorageClass: "GLACIER"}, want: Archived},
		"the deep archive":         {info: minio.ObjectInfo{StorageClass: "DEEP_ARCHIVE"}, want: Archived},
		"that of another store":    {info: minio.ObjectInfo{StorageClass: "ColdArchive"}, want: Archived},
		"Google's, with a key":     {minio.ObjectInfo{StorageClass: "ARCHIVE"}, "https://storage.googleapis.com", Ready},
		"it is being brought back": {info: minio.ObjectInfo{StorageClass: "GLACIER", Restore: &minio.RestoreInfo{OngoingRestore: true}}, want: Archived},
		"it is back for some days": {info: minio.ObjectInfo{StorageClass: "GLACIER", Restore: &minio.RestoreInfo{}}, want: Uncertain},
		"young and tiered":         {info: minio.ObjectInfo{StorageClass: "INTELLIGENT_TIERING", LastModified: now}, want: Ready},
		"old and tiered":           {info: minio.ObjectInfo{StorageClass: "INTELLIGENT_TIERING", LastModified: now.Add(-leastTieredAge)}, want: Uncertain},
	} {
		assert.Equal(t, c.want, accessInS3(c.info, c.endpoint, now), name)
	}
}
