package main

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

// etcdMember is the first argument with which this program is a member of etcd.
const etcdMember = "etcd-member"

type member struct {
	name, data, clientURL, peerURL, cluster string
	process                                 *exec.Cmd
}

type cluster struct {
	name    string
	members []*member
	command func(member) []string
}

// newCluster describes three members with their default settings.
func newCluster(name, directory string, command func(member) []string) *cluster {
	c := &cluster{name: name, command: command}
	var peers []string
	for i := range 3 {
		m := &member{name: fmt.Sprintf("m%d", i), clientURL: freeURL(), peerURL: freeURL()}
		m.data = filepath.Join(directory, name+"-"+m.name)
		peers = append(peers, m.name+"="+m.peerURL)
		c.members = append(c.members, m)
	}
	for _, m := range c.members {
		m.cluster = strings.Join(peers, ",")
	}
	return c
}

func freeURL() string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer listener.Close()
	return "http://" + listener.Addr().String()
}

func (m *member) start(command func(member) []string) {
	arguments := command(*m)
	m.process = exec.Command(arguments[0], arguments[1:]...)
	output, err := os.Create(m.data + ".log")
	check(err)
	defer output.Close()
	m.process.Stdout, m.process.Stderr = output, output
	check(m.process.Start())
}

func (m member) keelCommand(launcher string) []string {
	return []string{launcher, "server", "--name", m.name, "--data-dir", m.data, "--listen-client-urls", m.clientURL,
		"--advertise-client-urls", m.clientURL, "--listen-peer-urls", m.peerURL, "--initial-advertise-peer-urls", m.peerURL,
		"--initial-cluster", m.cluster}
}

func (m member) etcdCommand() []string {
	program, err := os.Executable()
	check(err)
	return []string{program, etcdMember, m.name, m.data, m.clientURL, m.peerURL, m.cluster}
}

func runEtcdMember(arguments []string) {
	config := embed.NewConfig()
	config.Name, config.Dir = arguments[0], arguments[1]
	config.ListenClientUrls, config.AdvertiseClientUrls = parse(arguments[2]), parse(arguments[2])
	config.ListenPeerUrls, config.AdvertisePeerUrls = parse(arguments[3]), parse(arguments[3])
	config.InitialCluster = arguments[4]
	config.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
	server, err := embed.StartEtcd(config)
	check(err)
	fail(<-server.Err())
}

func parse(text string) []url.URL {
	parsed, err := url.Parse(text)
	check(err)
	return []url.URL{*parsed}
}

func (m *member) client() *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL}, Logger: zap.NewNop()})
	check(err)
	return client
}

func (m *member) leads() bool {
	client := m.client()
	defer client.Close()
	status, err := client.Status(context.Background(), m.clientURL)
	check(err)
	return status.Leader == status.Header.MemberId
}

// awaitAnswer returns when the member answers a linearizable get.
func (m *member) awaitAnswer() {
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		err := m.get()
		if err == nil {
			return
		}
		if time.Since(start) > time.Minute {
			fail(fmt.Sprintf("%s does not answer: %v", m.data, err))
		}
	}
}

// get sends a linearizable get if the member listens. If it did not, the client would wait for a second before it connected again.
func (m *member) get() error {
	connection, err := net.Dial("tcp", strings.TrimPrefix(m.clientURL, "http://"))
	if err != nil {
		return err
	}
	connection.Close()
	client := m.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err = client.Get(ctx, "key")
	return err
}

// start starts the members, and returns when each of them answers.
func (c *cluster) start() {
	for _, m := range c.members {
		m.start(c.command)
	}
	for _, m := range c.members {
		m.awaitAnswer()
	}
}

// restartFollower kills a member that does not lead, and returns how long it needs to answer after its restart.
func (c *cluster) restartFollower() time.Duration {
	for _, m := range c.members {
		if m.leads() {
			continue
		}
		check(m.process.Process.Kill())
		m.process.Wait()
		start := time.Now()
		m.start(c.command)
		m.awaitAnswer()
		taken := time.Since(start)
		time.Sleep(time.Second)
		return taken
	}
	panic("all members lead")
}

// residentMegabytes returns the memory of a member, on average.
func (c *cluster) residentMegabytes() int {
	total := 0
	for _, m := range c.members {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", m.process.Process.Pid))
		check(err)
		var size, resident int
		_, err = fmt.Sscan(string(text), &size, &resident)
		check(err)
		total += resident * os.Getpagesize() >> 20
	}
	return total / len(c.members)
}

// stop kills the members, and removes their data.
func (c *cluster) stop() {
	for _, m := range c.members {
		if m.process != nil {
			m.process.Process.Kill()
			m.process.Wait()
		}
		os.RemoveAll(m.data)
	}
}
