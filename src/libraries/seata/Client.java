import java.sql.SQLException;
import java.util.Scanner;
import org.apache.seata.rm.fence.SpringFenceHandler;
import org.json.JSONObject;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** An account service behind Seata's TCC fence (`useTCCFence`), as a part of a lab. The coordinator is the lab's. */
public final class Client {
    static final DriverManagerDataSource source = new DriverManagerDataSource(System.getenv("POSTGRES_JDBC_URL"));
    static final JdbcTemplate jdbc = new JdbcTemplate(source);
    static final SpringFenceHandler fence = new SpringFenceHandler();

    static final class Refused extends RuntimeException {}

    // None of the three looks whether it has run before: that is left to the fence.
    static boolean reserve(JSONObject order) {
        long amount = order.getLong("amount");
        var sql = "UPDATE account SET balance = balance - ?, reserved = reserved + ? WHERE owner = ? AND balance >= ?";
        if (jdbc.update(sql, amount, amount, order.getString("customer"), amount) == 0) throw new Refused();
        return true;
    }

    public static boolean confirm(JSONObject order) {
        long amount = order.getLong("amount");
        var customer = order.getString("customer");
        jdbc.update("UPDATE account SET reserved = reserved - ? WHERE owner = ?", amount, customer);
        jdbc.update("UPDATE account SET balance = balance + ? WHERE owner = 'shop'", amount);
        jdbc.update("INSERT INTO payment (order_id, customer, amount) VALUES (?, ?, ?)", order.getString("id"), customer, amount);
        return true;
    }

    public static boolean cancel(JSONObject order) {
        long amount = order.getLong("amount");
        var sql = "UPDATE account SET balance = balance + ?, reserved = reserved - ? WHERE owner = ?";
        jdbc.update(sql, amount, amount, order.getString("customer"));
        return true;
    }

    static String stateAfter(String op, String branch, JSONObject order) throws Exception {
        if (op.equals("try")) {
            try {
                fence.prepareFence(branch, 1L, "pay", () -> reserve(order));
                return "tried";
            } catch (RuntimeException error) {
                if (error.getCause() instanceof Refused) return "refused";
                // The fence rejects a duplicate or late Try with a unique violation. Any state but "tried" is a refusal.
                if (NestedExceptionUtils.getRootCause(error) instanceof SQLException cause
                        && "23505".equals(cause.getSQLState())) return "fenced";
                throw error;
            }
        }
        var method = Client.class.getMethod(op, JSONObject.class);
        Object[] args = {order};
        if (op.equals("confirm")) return fence.commitFence(method, new Client(), branch, 1L, args) ? "confirmed" : "cancelled";
        return fence.rollbackFence(method, new Client(), branch, 1L, args, "pay") ? "cancelled" : "confirmed";
    }

    static void serve(JSONObject asked) {
        var answer = new JSONObject().put("id", asked.getInt("id"));
        try {
            var message = asked.optJSONObject("request");
            if (message != null) {
                var state = stateAfter(asked.getString("op"), message.getString("branch"), message.getJSONObject("request"));
                answer.put("reply", new JSONObject().put("state", state).put("reason", state.equals("refused") ? "not enough money" : null));
            }
        } catch (Exception error) {
            answer.put("error", error.toString());
        }
        System.out.println(answer);
    }

    public static void main(String[] args) {
        var transactions = new TransactionTemplate(new DataSourceTransactionManager(source));
        SpringFenceHandler.setDataSource(source);
        SpringFenceHandler.setTransactionTemplate(transactions);
        transactions.executeWithoutResult(status -> jdbc.update("""
            CREATE TABLE IF NOT EXISTS tcc_fence_log (
              xid text, branch_id bigint, action_name text, status smallint, gmt_create timestamp, gmt_modified timestamp,
              PRIMARY KEY (xid, branch_id))"""));
        for (var lines = new Scanner(System.in); lines.hasNextLine();) {
            var asked = new JSONObject(lines.nextLine());
            new Thread(() -> serve(asked)).start();
        }
    }
}
