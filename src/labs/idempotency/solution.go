package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
)

var database = connectPostgres("POSTGRES")

type Payment struct {
	Key, Order, Customer string
	Amount               int
}

// fingerprint combines the fields that must match for two requests to count as the same.
// zh-cn fingerprint 组合了确定一个请求的字段：它们全部相同，才算同一个请求。
func (p Payment) fingerprint() string {
	return fmt.Sprintf("%q %q %d", p.Order, p.Customer, p.Amount)
}

type Answer struct {
	Status int  `json:"status"`
	Body   JSON `json:"body"`
}

func charge(tx *sql.Tx, p Payment) Answer {
	take := "UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2"
	if update(tx, take, p.Customer, p.Amount) == 0 {
		return Answer{Status: 402, Body: JSON{"error": "There is not enough money."}}
	}
	var id string
	note := "INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id"
	check(tx.QueryRow(note, p.Order, p.Customer, p.Amount).Scan(&id))
	return Answer{Status: 201, Body: JSON{"charge": id, "amount": p.Amount}}
}

// replay returns the stored response to the first request. The key and the response were committed together.
// zh-cn replay 返回第一个请求保存的响应。key 和响应是一起提交的。
func replay(tx *sql.Tx, p Payment) Answer {
	var fingerprint string
	var stored []byte
	find := "SELECT fingerprint, answer FROM idempotency_key WHERE key = $1"
	check(tx.QueryRow(find, p.Key).Scan(&fingerprint, &stored))
	if fingerprint != p.fingerprint() {
		return Answer{Status: 422, Body: JSON{"error": "The key was used for another request."}}
	}
	var answer Answer
	check(json.Unmarshal(stored, &answer))
	return answer
}

func pay(_ context.Context, payment Payment) (answer any) {
	transaction(database, func(tx *sql.Tx) {
		// If another transaction has inserted this key, the INSERT waits for it to finish.
		// zh-cn 如果另一个事务已经插入了这个 key，INSERT 会等它结束。
		// hint 1
		claim := "INSERT INTO idempotency_key (key, fingerprint) VALUES ($1, $2) ON CONFLICT (key) DO NOTHING"
		inserted := update(tx, claim, payment.Key, payment.fingerprint())
		// end hint 1
		if inserted == 0 {
			answer = replay(tx, payment)
			return
		}
		// hint 2
		answer = charge(tx, payment)
		stored := string(must(json.Marshal(answer)))
		update(tx, "UPDATE idempotency_key SET answer = $2 WHERE key = $1", payment.Key, stored)
		// end hint 2
	})
	return answer
}

func main() {
	serve(Parts{"payments": {"pay": on(pay)}})
}
