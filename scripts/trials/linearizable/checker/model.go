// The model of a register with read, write and compare-and-set, for Porcupine.
//
// Operations with an unknown result never return, so a plain model would try every subset of them. This one leaves out
// orders that explain nothing. That can only reject more histories, never accept more:
//   - An unknown operation that has no effect is ordered after a last step, "end".
//   - Otherwise it is ordered directly before a step that would be invalid without it.
//   - A value is unseen if no operation read or expected it. Unknown writes of unseen values are interchangeable, so
//     they take effect in the order of their starts.
//   - Mismatches that expected the same value are interchangeable too, and so are reads of the same value.
//   - A value that was written once cannot return. So nothing replaces it before all its users are ordered.
package main

import (
	"fmt"
	"sort"

	"github.com/anishathalye/porcupine"
)

type step struct {
	operation
	// The result is unknown, and the value is unseen.
	isUnseen bool
	// The number of unseen writes that started earlier.
	rank int
	// Of a read or a mismatch: the group of those that it is interchangeable with, and its place there.
	group int
	place byte
	// The number of users of the value that it writes, or 0 if another step writes that value too.
	users int
}

type state struct {
	value string
	// The last step had an unknown result, and replaced this value.
	isAfterUnknown bool
	replaced       string
	unseenWrites   int
	hasEnded       bool
	usersLeft      int
	// One byte for each group: how many of its steps are ordered.
	counts string
}

var model = porcupine.Model{
	Init:              func() any { return state{} },
	Step:              func(before, input, _ any) (bool, any) { return apply(before.(state), input.(step)) },
	DescribeOperation: func(input, _ any) string { return input.(step).describe() },
}

// fits tells whether the operation can take place while the register has this value.
func (o operation) fits(value string) bool {
	switch o.Op {
	case "read":
		return value == o.Value
	case "cas":
		return (value == o.Expect) != (o.Result == "mismatch")
	}
	return true
}

func (o operation) changesNothing() bool {
	return o.Op == "read" || o.Result == "mismatch"
}

// usedValue returns the value that the register certainly had for a read or a successful compare-and-set.
func (o operation) usedValue() (string, bool) {
	if o.Op == "read" {
		return o.Value, o.Result == "ok"
	}
	return o.Expect, o.Op == "cas" && o.Result == "ok"
}

func apply(now state, next step) (bool, state) {
	if now.hasEnded {
		return next.Result == "unknown", now
	}
	if !next.fits(now.value) || (now.isAfterUnknown && next.fits(now.replaced)) {
		return false, now
	}
	if next.Op == "end" {
		return true, state{hasEnded: true}
	}
	after := state{value: now.value, unseenWrites: now.unseenWrites, counts: now.counts, usersLeft: now.usersLeft}
	if _, isUser := next.usedValue(); isUser {
		after.usersLeft = max(0, now.usersLeft-1)
	}
	if next.changesNothing() {
		counts := append([]byte(now.counts), make([]byte, max(0, next.group+1-len(now.counts)))...)
		if counts[next.group] != next.place {
			return false, now
		}
		counts[next.group]++
		after.counts = string(counts)
	} else {
		if after.usersLeft > 0 {
			return false, now
		}
		after.value, after.usersLeft = next.Value, next.users
	}
	if next.Result == "unknown" {
		after.isAfterUnknown, after.replaced = true, now.value
	}
	if next.Op == "write" && next.isUnseen {
		after.unseenWrites++
		return next.rank == now.unseenWrites, after
	}
	return true, after
}

func (o operation) describe() string {
	if o.Op == "cas" {
		return fmt.Sprintf("cas %q to %q: %s", o.Expect, o.Value, o.Result)
	}
	return fmt.Sprintf("%s %q: %s", o.Op, o.Value, o.Result)
}

// steps converts the operations of a register. Porcupine needs whole numbers, so each time becomes its rank.
func steps(operations []operation) []porcupine.Operation {
	sort.SliceStable(operations, func(a, b int) bool { return operations[a].Start < operations[b].Start })
	seen := map[string]bool{}
	// The register begins with the empty value.
	writers, users := map[string]int{"": 1}, map[string]int{}
	var times []float64
	for _, each := range operations {
		if value, isUser := each.usedValue(); isUser {
			users[value]++
		}
		if !each.changesNothing() {
			writers[each.Value]++
		}
		times = append(times, each.Start, each.End)
		if each.Op == "read" {
			seen[each.Value] = true
		} else if each.Op == "cas" {
			seen[each.Expect] = true
		}
	}
	sort.Float64s(times)
	rankOf := func(time float64) int64 { return int64(sort.SearchFloat64s(times, time)) }
	last := int64(len(times))
	all := []porcupine.Operation{{Input: step{operation: operation{Op: "end"}}, Call: last, Return: last}}
	unseenWrites, groups := 0, 0
	lastOfGroup := map[[2]string]step{}
	for _, each := range operations {
		next, end := step{operation: each}, rankOf(each.End)
		if each.Result == "unknown" {
			if each.Op == "read" {
				continue
			}
			next.isUnseen, next.rank, end = !seen[each.Value], unseenWrites, last+1
		}
		if writers[each.Value] == 1 {
			next.users = users[each.Value]
		}
		if next.isUnseen && each.Op == "write" {
			unseenWrites++
		}
		if each.changesNothing() {
			name := [2]string{each.Op, each.Expect}
			if each.Op == "read" {
				name[1] = each.Value
			}
			if before, ok := lastOfGroup[name]; ok && before.place < 254 {
				next.group, next.place = before.group, before.place+1
			} else {
				next.group = groups
				groups++
			}
			lastOfGroup[name] = next
		}
		all = append(all, porcupine.Operation{ClientId: each.Client, Input: next, Call: rankOf(each.Start), Return: end})
	}
	return all
}

// withoutMismatches also leaves out unseen values, which only explain mismatches. The rest is much faster to check, and
// the whole history is not linearizable if the rest is not.
func withoutMismatches(all []porcupine.Operation) []porcupine.Operation {
	var rest []porcupine.Operation
	for _, each := range all {
		if next := each.Input.(step); next.Result != "mismatch" && !next.isUnseen {
			rest = append(rest, each)
		}
	}
	return rest
}
