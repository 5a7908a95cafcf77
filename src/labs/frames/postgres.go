import "database/sql"
import "os"
import "github.com/lib/pq"

// The lab brings lib/pq along. nil: this process does not reach that database.
//zh-cn lib/pq 由实验提供。返回 nil 表示这个进程访问不到那个库。
func connectPostgres(name string) *sql.DB {
	url, reached := os.LookupEnv(name + "_URL")
	if !reached {
		return nil
	}
	connector := must(pq.NewConnector(url + "&binary_parameters=yes"))
	connector.Dialer(lineDialer(callerLine))
	database := sql.OpenDB(connector)
	database.Ping()
	return database
}

// A database, or a transaction of one.
//zh-cn 一个库，或者其中的一个事务。
type Session interface {
	Exec(statement string, values ...any) (sql.Result, error)
}

// Returns how many rows it has changed. Hand it JSON as a string.
//zh-cn 返回改动了多少行。JSON 参数请用 string 传。
func update(session Session, statement string, values ...any) int64 {
	return must(must(session.Exec(statement, values...)).RowsAffected())
}

func transaction(database *sql.DB, work func(*sql.Tx)) {
	tx := must(database.Begin())
	defer tx.Rollback()
	work(tx)
	check(tx.Commit())
}
