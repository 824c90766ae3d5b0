package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// This client has no TLS of its own, but takes a dialer. Each identity is a file with a key and a certificate.
func makeTLSDialer(ca string, identities ...string) zk.Dialer {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	text, err := os.ReadFile(ca)
	must(err)
	config.RootCAs.AppendCertsFromPEM(text)
	for _, identity := range identities {
		own, err := tls.LoadX509KeyPair(identity, identity)
		must(err)
		config.Certificates = append(config.Certificates, own)
	}
	return func(network, address string, timeout time.Duration) (net.Conn, error) {
		// The client would allow one second, which is too short for a handshake on a busy machine.
		return tls.Dial(network, address, config)
	}
}

// Connects without TLS, with it, and with a certificate, and prints "NAME ID…", the ids that the server knows.
func logIn(ca, identity string) {
	fmt.Println("plain", idsOf("plain", net.DialTimeout))
	fmt.Println("tls", idsOf("tls", makeTLSDialer(ca)))
	fmt.Println("certificate", idsOf("certificate", makeTLSDialer(ca, identity)))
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
	var ids strings.Builder
	for _, entry := range acl {
		ids.WriteString(entry.Scheme + ":" + entry.ID + " ")
	}
	return ids.String()
}
