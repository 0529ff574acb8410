// SPDX-License-Identifier: MIT

// Counter uses a store through gsock-etcd(8), with etcd's own client. It adds 1 to a key a
// number of times, and prints the values that it has written. Any number of these programs can
// run at once, and no two write the same value.
//
//	gsock-etcd --dev /tmp/data &
//	go mod init counter && go mod tidy && go build counter.go
//	./counter 127.0.0.1:2379 /visits 10
//
// The first argument is a list of gateways, separated by commas. For gateways that require
// certificates, set the field TLS of the configuration.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const timeout = 30 * time.Second

// increment adds 1 to the number in the key, and returns the sum. After an error, the addition
// may or may not have taken effect.
func increment(client *etcd.Client, key string) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	for {
		// A key that does not exist counts as 0, and has the revision 0.
		value, revision := 0, int64(0)
		read, err := client.Get(ctx, key)
		if err != nil {
			return 0, err
		}
		if len(read.Kvs) > 0 {
			revision = read.Kvs[0].ModRevision
			if value, err = strconv.Atoi(string(read.Kvs[0].Value)); err != nil {
				return 0, err
			}
		}

		// Write only if nobody else has written since the read; otherwise read again.
		write, err := client.Txn(ctx).
			If(etcd.Compare(etcd.ModRevision(key), "=", revision)).
			Then(etcd.OpPut(key, strconv.Itoa(value+1))).
			Commit()
		if err != nil {
			return 0, err
		}
		if write.Succeeded {
			return value + 1, nil
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal("counter: ", err)
	}
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Fatal("usage: counter HOST:PORT[,...] KEY TIMES")
	}
	times, err := strconv.Atoi(os.Args[3])
	check(err)

	client, err := etcd.New(etcd.Config{Endpoints: strings.Split(os.Args[1], ",")})
	check(err)
	defer client.Close()

	for i := 0; i < times; i++ {
		value, err := increment(client, os.Args[2])
		check(err)
		fmt.Println(value)
	}
}
