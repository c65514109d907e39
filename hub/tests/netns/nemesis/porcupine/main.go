// Checks a history of the hub's clients with Porcupine: porcupine HISTORY.json VISUALIZATION.html.
// It prints Ok, Illegal or, after ten minutes, Unknown.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"reflect"
	"time"

	"github.com/anishathalye/porcupine"
)

type entry struct{ Value, Revision uint64 }

type state struct {
	Revision uint64
	Entries  map[string]entry
}

type compare struct {
	Key      string
	Revision uint64
}

type transaction struct {
	Value       uint64
	Compare     *compare
	Put, Delete []string
}

// A read, or a write with the revision that it got: 0 if its compare failed.
type operation struct {
	Client       int
	Call, Return int64
	Read         *state       `json:",omitempty"`
	Write        *transaction `json:",omitempty"`
	Revision     uint64       `json:",omitempty"`
}

// Revisions may skip, because leases take some too.
func step(before state, op operation) (bool, state) {
	if op.Read != nil {
		return op.Read.Revision >= before.Revision && reflect.DeepEqual(op.Read.Entries, before.Entries), *op.Read
	}
	holds := op.Write.Compare == nil || before.Entries[op.Write.Compare.Key].Revision == op.Write.Compare.Revision
	if op.Revision == 0 {
		return !holds, before
	}
	after := state{op.Revision, map[string]entry{}}
	for key, kept := range before.Entries {
		after.Entries[key] = kept
	}
	for _, key := range op.Write.Put {
		after.Entries[key] = entry{op.Write.Value, op.Revision}
	}
	for _, key := range op.Write.Delete {
		delete(after.Entries, key)
	}
	return holds && op.Revision > before.Revision, after
}

var model = porcupine.Model{
	Init:  func() any { return state{Entries: map[string]entry{}} },
	Step:  func(before, op, _ any) (bool, any) { return step(before.(state), op.(operation)) },
	Equal: reflect.DeepEqual,
	DescribeOperation: func(op, _ any) string {
		text, err := json.Marshal(op)
		must(err)
		return string(text)
	},
}

func main() {
	text, err := os.ReadFile(os.Args[1])
	must(err)
	var operations []operation
	must(json.Unmarshal(text, &operations))
	var history []porcupine.Operation
	for _, op := range operations {
		history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Call: op.Call, Return: op.Return})
	}
	result := porcupine.CheckOperationsTimeout(model, history, 10*time.Minute)
	if result == porcupine.Illegal {
		_, info := porcupine.CheckOperationsVerbose(model, history, time.Minute)
		must(porcupine.VisualizePath(model, info, os.Args[2]))
	}
	fmt.Print(result)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
