package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/go-zookeeper/zk"
)

// Connects without TLS, with it, and with a certificate, and prints "NAME ID…", the ids that the server
// knows. This client has no TLS of its own, but takes a dialer.
func logIn(ca, identity string) {
	trusted := x509.NewCertPool()
	text, err := os.ReadFile(ca)
	must(err)
	trusted.AppendCertsFromPEM(text)
	own, err := tls.LoadX509KeyPair(identity, identity)
	must(err)
	for _, way := range []struct {
		name   string
		config *tls.Config
	}{
		{"plain", nil},
		{"tls", &tls.Config{RootCAs: trusted}},
		{"certificate", &tls.Config{RootCAs: trusted, Certificates: []tls.Certificate{own}}},
	} {
		dial := net.DialTimeout
		if way.config != nil {
			dial = func(network, address string, timeout time.Duration) (net.Conn, error) {
				return tls.DialWithDialer(&net.Dialer{Timeout: timeout}, network, address, way.config)
			}
		}
		fmt.Println(way.name, idsOf(way.name, dial))
	}
}

func idsOf(name string, dial zk.Dialer) string {
	conn, _, err := zk.Connect([]string{address}, 30*time.Second, zk.WithLogger(quiet{}), zk.WithDialer(dial))
	must(err)
	defer conn.Close()
	path := "/go-" + name
	// In the place of "auth" the server puts all ids that it is sure of.
	_, err = conn.Create(path, nil, 0, zk.AuthACL(zk.PermAll))
	if err == zk.ErrInvalidACL {
		return "nobody"
	}
	must(err)
	acl, _, err := conn.GetACL(path)
	must(err)
	ids := ""
	for _, entry := range acl {
		ids += entry.Scheme + ":" + entry.ID + " "
	}
	return ids
}
