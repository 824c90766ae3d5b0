package main

import (
	"fmt"
	"os"
	"time"

	"github.com/go-zookeeper/zk"
)

// Holds a lock and writes, until standard input has a line. Prints "holds", then each event of its
// connection, then "done".
func holdLock(path string) {
	conn, events, err := zk.Connect([]string{address}, 30*time.Second, zk.WithLogger(quiet{}))
	must(err)
	for (<-events).State != zk.StateHasSession {
	}
	must(zk.NewLock(conn, path, zk.WorldACL(zk.PermAll)).Lock())
	fmt.Println("holds")
	over := make(chan bool)
	go func() {
		os.Stdin.Read(make([]byte, 1))
		close(over)
	}()
	for count := int32(1); ; {
		select {
		case <-over:
			fmt.Println("done")
			return
		case event := <-events:
			fmt.Println(event.State)
		case <-time.After(2 * time.Millisecond):
			stat, err := conn.Set(path, nil, -1)
			must(err)
			equal(count, stat.Version)
			count++
		}
	}
}
