// Checks with Porcupine whether histories of reads, writes and compare-and-sets are linearizable.
//
//	checker [-timeout 1m] FILE…
//
// history.go describes the lines of a file. Each key of each history is checked alone. The exit code is 0 if all are
// linearizable, 1 if one is not, 2 for wrong input, and 3 if a check did not end in time.
package main

import (
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

const linesOfContext = 8

func main() {
	timeout := flag.Duration("timeout", time.Minute, "the time limit for one key of one history")
	flag.Parse()
	registers, err := readRegisters(flag.Args())
	if err == nil && len(registers) == 0 {
		err = fmt.Errorf("no operations were given; usage: checker [-timeout 1m] FILE…")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	verdicts := map[porcupine.CheckResult]int{}
	histories := map[string]bool{}
	operations := 0
	for _, each := range registers {
		verdicts[check(each, *timeout)]++
		histories[each.history] = true
		operations += len(each.operations)
	}
	fmt.Printf("%d histories, %d keys, %d operations: %d keys linearizable, %d not linearizable, %d undecided\n",
		len(histories), len(registers), operations,
		verdicts[porcupine.Ok], verdicts[porcupine.Illegal], verdicts[porcupine.Unknown])
	if verdicts[porcupine.Illegal] > 0 {
		os.Exit(1)
	}
	if verdicts[porcupine.Unknown] > 0 {
		os.Exit(3)
	}
}

func check(one *register, timeout time.Duration) porcupine.CheckResult {
	all := steps(one.operations)
	verdict := porcupine.Illegal
	if rest := withoutMismatches(all); porcupine.CheckOperationsTimeout(model, rest, timeout) == porcupine.Illegal {
		all = rest
	} else {
		verdict = porcupine.CheckOperationsTimeout(model, all, timeout)
	}
	if verdict == porcupine.Unknown {
		fmt.Printf("history %s, key %s: undecided after %s\n", one.history, one.key, timeout)
	}
	if verdict == porcupine.Illegal {
		fmt.Printf("history %s, key %s: NOT LINEARIZABLE\n", one.history, one.key)
		_, info := porcupine.CheckOperationsVerbose(model, all, timeout)
		explain(all, info.PartialLinearizations()[0])
	}
	return verdict
}

// explain prints the end of the longest valid order, and the first operations that are not in it.
func explain(all []porcupine.Operation, orders [][]int) {
	var longest []int
	for _, order := range orders {
		if len(order) > len(longest) {
			longest = order
		}
	}
	isOrdered := map[int]bool{}
	for position, index := range longest {
		isOrdered[index] = true
		if position >= len(longest)-linesOfContext {
			printStep("ordered", all[index].Input.(step))
		}
	}
	printed := 0
	for index, each := range all {
		next := each.Input.(step)
		if !isOrdered[index] && next.Op != "end" && next.Result != "unknown" && printed < linesOfContext {
			printStep("left   ", next)
			printed++
		}
	}
}

func printStep(label string, one step) {
	fmt.Printf("  %s %.3f to %.3f, client %d, %s\n", label, one.Start, one.End, one.Client, one.describe())
}
