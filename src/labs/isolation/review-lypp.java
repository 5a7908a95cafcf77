package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import exercise.Lab.Work;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final int ER_DUP_ENTRY = 1062;
    static final int ER_LOCK_DEADLOCK = 1213;
    static final Map<String, Database> databases =
        Map.of("postgres", new Database("POSTGRES"), "mysql", new Database("MYSQL"));

    static List<Integer> balances(Session session) throws SQLException {
        var rows = session.query("SELECT balance FROM account ORDER BY id");
        return rows.stream().map(row -> row.getInt("balance")).toList();
    }

    static int sum(List<Integer> balances) {
        return balances.stream().mapToInt(Integer::intValue).sum();
    }

    static int execute(Session session, String sql, Object... values) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                return session.update(sql, values);
            } catch (SQLException error) {
                if (error.getErrorCode() != ER_LOCK_DEADLOCK || attempt == 3) {
                    throw error;
                }
            }
            Thread.sleep(30L * attempt);
        }
    }

    static <T> T serializable(JSONObject request, Work<T> work) throws Exception {
        return databases.get(request.getString("database")).session(session -> {
            session.jdbc().setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            session.jdbc().setAutoCommit(false);
            T result = work.in(session);
            session.jdbc().commit();
            session.jdbc().setAutoCommit(true);
            return result;
        });
    }

    static Object report(JSONObject request) throws Exception {
        var balances = databases.get(request.getString("database")).session(Exercise::balances);
        return Map.of("balances", balances, "total", sum(balances));
    }

    static Object withdraw(JSONObject request) throws Exception {
        int amount = request.getInt("amount");
        return serializable(request, session -> {
            if (sum(balances(session)) < amount) {
                return Map.of("status", "refused");
            }
            var debit = "UPDATE account SET balance = balance - ? WHERE id = ?";
            execute(session, debit, amount, request.getInt("account"));
            return Map.of("status", "paid");
        });
    }

    static Object open(JSONObject request) throws Exception {
        int account = request.getInt("account");
        int amount = request.getInt("amount");
        try {
            var insert = "INSERT INTO account VALUES (?, ?)";
            serializable(request, session -> execute(session, insert, account, amount));
            return Map.of("status", "opened");
        } catch (SQLException error) {
            if ("23505".equals(error.getSQLState()) || error.getErrorCode() == ER_DUP_ENTRY) {
                return Map.of("status", "exists");
            }
            throw error;
        }
    }

    public static void main(String[] args) {
        serve(Map.of("bank", Map.of(
            "report", Exercise::report, "audit", Exercise::report,
            "withdraw", Exercise::withdraw, "open", Exercise::open)));
    }
}
