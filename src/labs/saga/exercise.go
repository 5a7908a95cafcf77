import "context"

var database = connectPostgres("POSTGRES")
var steps = []struct{ service, operation string }{
	{"order-service", "open"},
	{"account-service", "charge"},
	{"stock-service", "reserve"},
	{"order-service", "approve"},
}

func place(ctx context.Context, order JSON) any {
	for _, step := range steps {
		if must(call[JSON](ctx, step.service, step.operation, order))["state"] != "done" {
			return JSON{"order": order["id"], "state": "rejected"}
		}
	}
	return JSON{"order": order["id"], "state": "approved"}
}

func recoverAll(ctx context.Context, _ any) any {
	return nil
}

func main() {
	serve(Parts{"coordinator": {"order": on(place), "recover": on(recoverAll)}})
}

//use postgres call service errors
