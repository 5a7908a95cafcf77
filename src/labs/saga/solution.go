package main

import (
	"context"
	"encoding/json"
	"math"
	"time"
)

const (
	maxStepAttempts = 4
	unlimited       = math.MaxInt
	firstBackoff    = 40 * time.Millisecond
	maxBackoff      = 200 * time.Millisecond
)

type State string

const (
	running      State = "running"
	approving    State = "approving"
	compensating State = "compensating"
	approved     State = "approved"
	rejected     State = "rejected"
)

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Amount   int    `json:"amount"`
}

type Outcome struct {
	State string `json:"state"`
}

type Saga struct {
	order Order
	state State
}

var database = connectPostgres("POSTGRES")

// retry repeats a call with backoff. If it returns an error, the operation may or may not have taken effect.
// zh-cn retry 会退避重试。返回错误时，操作可能已经生效，也可能没有。
func retry(maxAttempts int, send func() (Outcome, error)) (Outcome, error) {
	backoff := firstBackoff
	for attempts := 1; ; attempts++ {
		outcome, err := send()
		if err == nil || attempts == maxAttempts {
			return outcome, err
		}
		time.Sleep(backoff)
		if backoff *= 2; backoff > maxBackoff {
			backoff = maxBackoff
		}
	}
}

func succeeds(step func() (Outcome, error)) bool {
	// hint 2
	outcome, err := retry(maxStepAttempts, step)
	return err == nil && outcome.State == "done"
	// end hint 2
}

// advance changes the state only if no other coordinator has changed it. It returns the stored state.
// zh-cn advance 只在其他协调者还没有修改状态时才修改它，并返回日志中的状态。
func advance(order Order, from, to State) State {
	// hint 1
	const transition = "UPDATE saga_log SET state = CASE WHEN state = $2 THEN $3 ELSE state END WHERE id = $1 RETURNING state"
	var stored State
	check(database.QueryRow(transition, order.ID, from, to).Scan(&stored))
	// end hint 1
	return stored
}

// runSteps runs every step from the start. Steps that already ran return their earlier result.
// zh-cn runSteps 从头执行所有步骤。已经执行过的步骤会返回上次的结果。
func runSteps(ctx context.Context, order Order) bool {
	// Reserve before charging, so that a sold-out item never causes a visible charge and refund.
	// zh-cn 先预留再扣款，这样商品售罄时，客户不会看到先扣款再退款。
	return succeeds(func() (Outcome, error) { return call[Outcome](ctx, "order-service", "open", order) }) &&
		succeeds(func() (Outcome, error) { return call[Outcome](ctx, "stock-service", "reserve", order) }) &&
		succeeds(func() (Outcome, error) { return call[Outcome](ctx, "account-service", "charge", order) })
}

// compensate undoes all steps in reverse order, because even an unacknowledged step can take effect.
// zh-cn compensate 按相反的顺序补偿所有步骤，因为没有收到响应的步骤也可能生效。
func compensate(ctx context.Context, order Order) {
	must(retry(unlimited, func() (Outcome, error) { return call[Outcome](ctx, "account-service", "refund", order) }))
	must(retry(unlimited, func() (Outcome, error) { return call[Outcome](ctx, "stock-service", "unreserve", order) }))
	must(retry(unlimited, func() (Outcome, error) { return call[Outcome](ctx, "order-service", "reject", order) }))
}

// drive logs the decision before acting on it. The first decision is final, and every coordinator follows it.
// zh-cn drive 先记录决定，再执行。最先记录的决定不再更改，所有协调者都照此执行。
func drive(ctx context.Context, order Order, state State) State {
	if state == running {
		decision := compensating
		if runSteps(ctx, order) {
			decision = approving
		}
		state = advance(order, running, decision)
	}
	if state == approving {
		must(retry(unlimited, func() (Outcome, error) { return call[Outcome](ctx, "order-service", "approve", order) }))
		state = advance(order, approving, approved)
	}
	if state == compensating {
		compensate(ctx, order)
		state = advance(order, compensating, rejected)
	}
	return state
}

func place(ctx context.Context, order Order) any {
	update(database, "INSERT INTO saga_log VALUES ($1, $2, 'running')", order.ID, string(must(json.Marshal(order))))
	return JSON{"order": order.ID, "state": drive(ctx, order, running)}
}

// unfinishedSagas reads all rows first, so that recovery holds no connection while it waits for a service.
// zh-cn unfinishedSagas 先读完所有行，这样恢复过程等待其他服务时不会占用连接。
func unfinishedSagas() []Saga {
	// hint 3
	rows := must(database.Query("SELECT request, state FROM saga_log WHERE state NOT IN ('approved', 'rejected')"))
	defer rows.Close()
	var sagas []Saga
	for rows.Next() {
		var saga Saga
		var request []byte
		check(rows.Scan(&request, &saga.state))
		check(json.Unmarshal(request, &saga.order))
		sagas = append(sagas, saga)
	}
	check(rows.Err())
	// end hint 3
	return sagas
}

func recoverAll(ctx context.Context, _ any) any {
	sagas := unfinishedSagas()
	// hint 3
	for _, saga := range sagas {
		drive(ctx, saga.order, saga.state)
	}
	// end hint 3
	return nil
}

func main() {
	serve(Parts{"coordinator": {"order": on(place), "recover": on(recoverAll)}})
}
