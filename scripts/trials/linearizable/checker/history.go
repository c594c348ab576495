// Reads histories from files of JSON lines, and splits them by history and key.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
)

// An operation is one line. Operations that definitely failed are not in a history.
type operation struct {
	History json.RawMessage `json:"history"`
	Client  int             `json:"client"`
	Key     string          `json:"key"`
	// "read", "write" or "cas".
	Op string `json:"op"`
	// The value whose version a cas sent, or "" for create-only.
	Expect string `json:"expect"`
	// What was written or read. An absent key has the value "".
	Value string `json:"value"`
	// "ok", "mismatch" or "unknown". An unknown operation may take effect at any time after its start, or never.
	Result string  `json:"result"`
	Start  float64 `json:"start"`
	End    float64 `json:"end"`
}

// A register has the operations on one key in one history.
type register struct {
	history    string
	key        string
	operations []operation
}

func (o operation) validate() error {
	switch {
	case o.Op != "read" && o.Op != "write" && o.Op != "cas":
		return fmt.Errorf("there is no op %q", o.Op)
	case o.Result != "ok" && o.Result != "unknown" && (o.Result != "mismatch" || o.Op != "cas"):
		return fmt.Errorf("a %s has no result %q", o.Op, o.Result)
	case o.Result != "unknown" && o.End < o.Start:
		return fmt.Errorf("the end is before the start")
	}
	return nil
}

func readOperations(path string) ([]operation, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var operations []operation
	for decoder := json.NewDecoder(file); ; {
		var next operation
		err := decoder.Decode(&next)
		if err == io.EOF {
			return operations, nil
		}
		if err == nil {
			err = next.validate()
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, len(operations)+1, err)
		}
		operations = append(operations, next)
	}
}

// readRegisters returns the registers in the order of their first lines. A history may span several files.
func readRegisters(paths []string) ([]*register, error) {
	var registers []*register
	byName := map[[2]string]*register{}
	for _, path := range paths {
		operations, err := readOperations(path)
		if err != nil {
			return nil, err
		}
		for _, each := range operations {
			name := [2]string{string(each.History), each.Key}
			if byName[name] == nil {
				byName[name] = &register{history: name[0], key: name[1]}
				registers = append(registers, byName[name])
			}
			byName[name].operations = append(byName[name].operations, each)
		}
	}
	return registers, nil
}
