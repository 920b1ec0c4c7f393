//go:build linux

package faults

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
)

// network is a bridge with a DNS server. The test is its host 1.
type network struct {
	t      testing.TB
	number int32
	// hosts counts the addresses that are given out, and names has the address of each name.
	hosts atomic.Int32
	names sync.Map
	// late has the earlier address that DNS still gives for a name.
	late sync.Map
}

var networks atomic.Int32

func run(t testing.TB, input string, args ...string) string {
	t.Helper()
	command := exec.Command(args[0], args[1:]...)
	command.Stdin = strings.NewReader(input)
	said, err := command.CombinedOutput()
	require.NoError(t, err, "%v: %s", args, said)
	return string(said)
}

func newNetwork(t testing.TB) *network {
	n := &network{t: t, number: networks.Add(1)}
	n.hosts.Store(1)
	run(t, fmt.Sprintf("link set lo up\nlink add name %s up type bridge\naddress add %s/24 dev %[1]s\n", n.bridge(), n.address(1)), "ip", "-batch", "-")
	queries, err := net.ListenPacket("udp", n.address(1)+":53")
	require.NoError(t, err)
	t.Cleanup(func() { _ = queries.Close() })
	go n.serveDNS(queries)
	return n
}

func (n *network) bridge() string            { return fmt.Sprint("bridge", n.number) }
func (n *network) address(host int32) string { return fmt.Sprintf("10.0.%d.%d", n.number, host) }

func (n *network) serveDNS(queries net.PacketConn) {
	packet := make([]byte, 1500)
	for {
		size, from, err := queries.ReadFrom(packet)
		if err != nil {
			return
		}
		var message dnsmessage.Message
		if message.Unpack(packet[:size]) != nil || len(message.Questions) != 1 {
			continue
		}
		answer, _ := n.resolve(message).Pack()
		_, _ = queries.WriteTo(answer, from)
	}
}

func (n *network) resolve(query dnsmessage.Message) *dnsmessage.Message {
	question := query.Questions[0]
	answer := &dnsmessage.Message{ID: query.ID, Response: true, Authoritative: true, Questions: query.Questions}
	name := strings.TrimSuffix(question.Name.String(), ".")
	ip, known := n.late.Load(name)
	if !known {
		ip, known = n.names.Load(name)
	}
	if !known {
		answer.RCode = dnsmessage.RCodeNameError
		return answer
	}
	if question.Type == dnsmessage.TypeA {
		answer.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET},
			Body:   &dnsmessage.AResource{A: netip.MustParseAddr(ip.(string)).As4()},
		}}
	}
	return answer
}

// sandbox is the network namespace of a pod.
type sandbox struct {
	t      testing.TB
	ip     string
	link   string
	holder *childprocess.Process
}

// newSandbox gives a name a new address.
func (n *network) newSandbox(name string) *sandbox {
	host := n.hosts.Add(1)
	holder, err := childprocess.Start(exec.Command("unshare", "--net", "sleep", "infinity"), childprocess.Files{})
	require.NoError(n.t, err)
	n.t.Cleanup(holder.Kill)
	s := &sandbox{t: n.t, ip: n.address(host), link: fmt.Sprintf("pod%d-%d", n.number, host), holder: holder}
	own, err := os.Readlink("/proc/self/ns/net")
	require.NoError(n.t, err)
	poll.EventuallyTrue(n.t, "a network namespace", func() bool {
		other, _ := os.Readlink(s.namespace())
		return other != own
	})
	run(n.t, "", "ip", "link", "add", "name", s.link, "up", "master", n.bridge(), "type", "veth",
		"peer", "name", "eth0", "netns", fmt.Sprint(holder.Process.Pid))
	commands := fmt.Sprintf("link set lo up\nlink set eth0 up\naddress add %s/24 dev eth0\nroute add default via %s\n", s.ip, n.address(1))
	run(n.t, commands, s.inside("ip", "-batch", "-")...)
	n.names.Store(name, s.ip)
	return s
}

func (s *sandbox) namespace() string { return fmt.Sprintf("/proc/%d/ns/net", s.holder.Process.Pid) }

func (s *sandbox) inside(args ...string) []string {
	return append([]string{"nsenter", "--net=" + s.namespace()}, args...)
}

func (s *sandbox) setSysctls(sysctls []corev1.Sysctl) {
	for _, sysctl := range sysctls {
		run(s.t, sysctl.Value, s.inside("tee", "/proc/sys/"+strings.ReplaceAll(sysctl.Name, ".", "/"))...)
	}
}

// filter replaces the rules for the packets of the namespace in one step. Without rules, all pass.
func (s *sandbox) filter(rules ...string) {
	body := "oifname lo accept\niifname lo accept\ntcp flags & rst == rst accept\n" + strings.Join(rules, "\n")
	chains := ""
	for _, hook := range []string{"input", "output"} {
		chains += fmt.Sprintf("chain %s {\ntype filter hook %[1]s priority 0\n%s\n}\n", hook, body)
	}
	run(s.t, "table ip cut\ndelete table ip cut\ntable ip cut {\n"+chains+"}\n", s.inside("nft", "-f", "-")...)
}

// cut is the ends of the rules for the packets between two pods.
type cut []string

var (
	refused     = cut{"meta l4proto tcp reject with tcp reset"}
	dropped     = cut{"drop"}
	portRefused = cut{"tcp sport 6335 reject with tcp reset", "tcp dport 6335 reject with tcp reset"}
	portDropped = cut{"tcp sport 6335 drop", "tcp dport 6335 drop"}
)

func lossy(percent int) cut { return cut{fmt.Sprintf("numgen random mod 100 < %d drop", percent)} }

// towards returns the rules for the packets from and to some pods.
func (c cut) towards(others ...*pod) (rules []string) {
	for _, other := range others {
		for _, end := range c {
			rules = append(rules, "ip saddr "+other.ip+" "+end, "ip daddr "+other.ip+" "+end)
		}
	}
	return rules
}
