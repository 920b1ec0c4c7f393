package render

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func TestKeepalivesBetweenPeers(t *testing.T) {
	t.Parallel()
	const interval, probes = "net.ipv4.tcp_keepalive_intvl=2", "net.ipv4.tcp_keepalive_probes=3"
	for name, c := range map[string]struct {
		values  string
		ms      any
		sysctls []string
	}{
		"three peers":         {`replicas: 3`, 5000, []string{interval, probes}},
		"one that may grow":   {`autoscaling: {enabled: true, minReplicas: 1, maxReplicas: 3}`, 5000, []string{interval, probes}},
		"a lone server":       {`replicas: 1`, nil, nil},
		"a sandbox":           {`{replicas: 3, runtimeClassName: gvisor}`, 5000, nil},
		"declined":            {`{replicas: 3, cluster: {keepaliveSysctls: false}}`, 5000, nil},
		"the user's interval": {`{replicas: 3, config: {cluster: {p2p: {keepalive_interval_ms: 9000}}}}`, 9000, []string{interval, probes}},
		"the user's sysctls": {
			`{replicas: 3, podSecurityContext: {sysctls: [{name: net.ipv4.tcp_keepalive_probes, value: "7"}, {name: net.ipv4.tcp_syncookies, value: "1"}]}}`,
			5000, []string{"net.ipv4.tcp_keepalive_probes=7", "net.ipv4.tcp_syncookies=1", interval},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			objects := chart.Render(t, c.values)
			ms, _ := chart.At(objects.Config(t), "cluster.p2p.keepalive_interval_ms")
			assert.Equal(t, fmt.Sprint(c.ms), fmt.Sprint(ms))
			var sysctls []string
			for _, s := range objects.StatefulSet(t, chart.Fullname).Spec.Template.Spec.SecurityContext.Sysctls {
				sysctls = append(sysctls, s.Name+"="+s.Value)
			}
			assert.Equal(t, c.sysctls, sysctls)
		})
	}
}

func TestOnlyTheServersAndTheProxyGetSysctls(t *testing.T) {
	t.Parallel()
	objects := chart.Render(t, `shepherd: {image: {repository: r}}`, chart.DefaultInstallation())
	assert.NotEmpty(t, objects.StatefulSet(t, chart.Fullname).Spec.Template.Spec.SecurityContext.Sysctls)
	assert.Len(t, objects.Deployment(t, chart.Fullname+"-proxy").Spec.Template.Spec.SecurityContext.Sysctls, 3)
	assert.Empty(t, objects.Deployment(t, "q-shepherd").Spec.Template.Spec.SecurityContext.Sysctls)
}
