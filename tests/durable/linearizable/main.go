// SPDX-License-Identifier: BSD-3-Clause

// Reads the history of a bank from standard input, as kills_test.py writes it, and prints the accounts whose
// operations are not linearizable.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/anishathalye/porcupine"
)

type operation struct {
	Account      string
	Message      string
	Amount       int64
	Total        *int64 // the answer; nil for a refusal and an arrival
	Begun, Ended int64
}

func (op operation) answered(total int64) bool {
	return op.Total != nil && *op.Total == total
}

// The state of an account is its total.
var account = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, _ any) (bool, any) {
		total, op := state.(int64), input.(operation)
		switch op.Message {
		case "Balance":
			return op.answered(total), total
		case "Deposit":
			return op.answered(total + op.Amount), total + op.Amount
		case "Arrival": // it begins with its payment, and stays open until all messages are handled
			return true, total + op.Amount
		case "Pay":
			if op.Amount > total {
				return op.Total == nil, total
			}
			return op.answered(total - op.Amount), total - op.Amount
		}
		panic("unknown message " + op.Message)
	},
}

func main() {
	var history []operation
	if err := json.NewDecoder(os.Stdin).Decode(&history); err != nil {
		log.Fatal(err)
	}
	accounts := map[string][]porcupine.Operation{}
	for _, op := range history {
		accounts[op.Account] = append(accounts[op.Account], porcupine.Operation{Input: op, Call: op.Begun, Return: op.Ended})
	}
	for name, operations := range accounts {
		if !porcupine.CheckOperations(account, operations) {
			fmt.Println(name)
		}
	}
}
