package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lib/pq"
)

// The SQLSTATEs for a missing prepared transaction, and for one that another session is resolving.
// zh-cn 已准备的事务不存在，或正由另一个会话了结时，Postgres 返回的 SQLSTATE。
const (
	undefinedObject = "42704"
	busy            = "55000"
)

type Decision string

const (
	commit Decision = "commit"
	abort  Decision = "abort"
)

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Amount   int    `json:"amount"`
}

var names = []string{"orders", "inventory", "accounts"}
var databases = map[string]*sql.DB{
	"orders":    connectPostgres("ORDERS"),
	"inventory": connectPostgres("INVENTORY"),
	"accounts":  connectPostgres("ACCOUNTS"),
}

func prepare(ctx context.Context, o Order, name string) {
	session := must(databases[name].Conn(ctx))
	defer session.Close()
	do := func(statement string, values ...any) {
		if _, err := session.ExecContext(ctx, statement, values...); err != nil {
			session.ExecContext(ctx, "ROLLBACK")
			panic(err)
		}
	}
	do("BEGIN")
	switch name {
	case "orders":
		const insert = "INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')"
		do(insert, o.ID, o.Customer, o.Item, o.Quantity, o.Amount)
	case "inventory":
		do("UPDATE stock SET quantity = quantity - $2 WHERE item = $1", o.Item, o.Quantity)
		do("INSERT INTO shipments VALUES ($1, $2, $3)", o.ID, o.Item, o.Quantity)
	case "accounts":
		do("UPDATE account SET balance = balance - $2 WHERE owner = $1", o.Customer, o.Amount)
		do("UPDATE account SET balance = balance + $1 WHERE owner = 'shop'", o.Amount)
		do("INSERT INTO payments VALUES ($1, $2, $3)", o.ID, o.Customer, o.Amount)
	}
	do(fmt.Sprintf("PREPARE TRANSACTION '%s:%s'", o.ID, name))
}

// decide logs a decision unless one already exists, and returns whichever was logged first.
// zh-cn decide 只在还没有决定时才写入，并返回最先写入的那个决定。
func decide(id string, proposed Decision) Decision {
	const insert = "INSERT INTO decisions (id, outcome) VALUES ($1, $2) ON CONFLICT DO NOTHING"
	update(databases["orders"], insert, id, proposed)
	const query = "SELECT outcome FROM decisions WHERE id = $1"
	var logged Decision
	check(databases["orders"].QueryRow(query, id).Scan(&logged))
	return logged
}

func hasCode(err error, code pq.ErrorCode) bool {
	var failure *pq.Error
	return errors.As(err, &failure) && failure.Code == code
}

func resolve(id, name string, decision Decision) {
	verb := map[Decision]string{commit: "COMMIT", abort: "ROLLBACK"}[decision]
	_, err := databases[name].Exec(fmt.Sprintf("%s PREPARED '%s:%s'", verb, id, name))
	if hasCode(err, busy) {
		time.Sleep(10 * time.Millisecond)
		resolve(id, name, decision)
		return
	}
	// A transaction that does not exist was never prepared, or has already been resolved.
	// zh-cn 事务不存在，说明它从未准备成功，或者已经提交或回滚。
	if !hasCode(err, undefinedObject) {
		check(err)
	}
}

func place(ctx context.Context, order Order) any {
	proposed := commit
	for _, name := range names {
		if attempt(func() { prepare(ctx, order, name) }) != nil {
			proposed = abort
			break
		}
	}
	decision := decide(order.ID, proposed)
	// Resolve every branch, because a PREPARE can succeed even though its response is lost.
	// zh-cn 每个分支都要处理，因为 PREPARE 的响应丢失时，它仍可能已经成功。
	for _, name := range names {
		resolve(order.ID, name, decision)
	}
	if decision == abort {
		return JSON{"outcome": "aborted"}
	}
	return JSON{"outcome": "committed"}
}

func preparedIn(name string) []string {
	// hint 2
	const query = "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"
	rows := must(databases[name].Query(query))
	defer rows.Close()
	var gids []string
	for rows.Next() {
		var gid string
		check(rows.Scan(&gid))
		gids = append(gids, gid)
	}
	check(rows.Err())
	// end hint 2
	return gids
}

func recoverAll(ctx context.Context, _ any) any {
	for _, name := range names {
		for _, gid := range preparedIn(name) {
			id, _, _ := strings.Cut(gid, ":")
			// Log an abort unless a decision exists. The logged decision is final.
			// zh-cn 还没有决定就记为中止。日志中的决定不再更改。
			resolve(id, name, decide(id, abort))
		}
	}
	return nil
}

func main() {
	serve(Parts{"coordinator": {"order": on(place), "recover": on(recoverAll)}})
}
