// read_database FILE: checks a bbolt file, and prints the records of its bucket "key", as etcd-io/auger reads them.
package main

import (
	"fmt"
	"log"
	"os"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

func printRecords(tx *bolt.Tx) error {
	for err := range tx.Check() {
		return err
	}
	return tx.Bucket([]byte("key")).ForEach(func(_, bytes []byte) error {
		var record mvccpb.KeyValue
		err := record.Unmarshal(bytes)
		fmt.Printf("%s %d %s\n", record.Key, record.Version, record.Value)
		return err
	})
}

func main() {
	database, err := bolt.Open(os.Args[1], 0400, &bolt.Options{ReadOnly: true})
	if err == nil {
		err = database.View(printRecords)
	}
	if err != nil {
		log.Fatal(err)
	}
}
